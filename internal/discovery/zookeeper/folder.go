package zookeeper

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"
)

// maxRequests is how many nodes are read at once.
const maxRequests = 64

// A reader reads nodes, and sets a watch on each that fires once. *zk.Conn implements it.
type reader interface {
	ChildrenW(path string) ([]string, *zk.Stat, <-chan zk.Event, error)
	ExistsW(path string) (bool, *zk.Stat, <-chan zk.Event, error)
	GetW(path string) ([]byte, *zk.Stat, <-chan zk.Event, error)
}

// A folder is a node with a child for each provider.
type folder struct {
	path  string // empty if the layout is not configured
	parse func(name string, data []byte) (provider, error)
	// hasData means that the children's data is read. Otherwise their names say all.
	hasData bool

	watched, exists bool
	names           []string
	records         map[string]record // by name; a child that has changed has none
}

// A record is what a child says.
type record struct {
	provider
	err error
}

// read brings the folder up to date, after the watches of these paths have fired.
func (f *folder) read(r reader, fired []string) error {
	if f.path == "" {
		return nil
	}

	for _, path := range fired {
		if name, ok := strings.CutPrefix(path, f.path+"/"); ok {
			delete(f.records, name)
		} else if path == f.path {
			f.watched = false
		}
	}

	if err := f.list(r); err != nil {
		return fmt.Errorf("list %s in ZooKeeper: %w", f.path, explain(err))
	}

	known := f.records
	f.records = make(map[string]record, len(f.names))
	var unread []string
	for _, name := range f.names {
		if old, ok := known[name]; ok {
			f.records[name] = old
		} else if f.hasData {
			unread = append(unread, name)
		} else {
			p, err := f.parse(name, nil)
			f.records[name] = record{p, err}
		}
	}

	if err := f.get(r, unread); err != nil {
		return fmt.Errorf("read the children of %s in ZooKeeper: %w", f.path, explain(err))
	}

	return nil
}

// list reads the children's names, unless they are watched. It awaits a missing folder.
func (f *folder) list(r reader) (err error) {
	for !f.watched {
		f.names, _, _, err = r.ChildrenW(f.path)
		if !errors.Is(err, zk.ErrNoNode) {
			f.watched = err == nil
			f.exists = true
			return err
		}

		if f.exists, _, _, err = r.ExistsW(f.path); err != nil {
			return err
		}

		f.watched = !f.exists // else it has come in between
	}

	return nil
}

// get reads the data of children into their records.
func (f *folder) get(r reader, names []string) (failure error) {
	var mu sync.Mutex
	var requests sync.WaitGroup
	slots := make(chan struct{}, maxRequests)
	for _, name := range names {
		slots <- struct{}{}
		requests.Go(func() {
			defer func() { <-slots }()

			data, _, _, err := r.GetW(f.path + "/" + name)

			mu.Lock()
			defer mu.Unlock()

			switch {
			case err == nil:
				p, err := f.parse(name, data)
				f.records[name] = record{p, err}
			case errors.Is(err, zk.ErrNoNode): // the folder's watch has fired too
			case errors.Is(err, zk.ErrNoAuth), errors.Is(err, zk.ErrInvalidPath):
				f.records[name] = record{err: fmt.Errorf("%.64q: %w", name, explain(err))}
			default:
				failure = err
			}
		})
	}

	requests.Wait()
	return failure
}

// explain returns an error of the library in an operator's words.
func explain(err error) error {
	_, network := errors.AsType[net.Error](err)
	switch {
	case errors.Is(err, zk.ErrNoAuth):
		return errors.New("no right to read it: check user and password_file")
	case network, errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrClosing), errors.Is(err, zk.ErrNoServer), errors.Is(err, zk.ErrSessionExpired):
		return errLost
	}

	return err
}
