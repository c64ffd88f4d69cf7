package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// joinTimeout is how long a join is repeated while the director has no quorum, as during an election.
const joinTimeout = 15 * time.Second

// A Newcomer is a machine that founds a cluster or joins one. The agent notices when its folder is complete.
type Newcomer struct {
	Folder   string
	Name     string
	Address  netip.Addr
	Settings Settings
}

func (n Newcomer) address() netip.AddrPort {
	return netip.AddrPortFrom(n.Address, uint16(n.Settings.Port))
}

// CheckOutside returns an error if the machine with this folder is in a cluster. It wipes the folder of a removed one.
func CheckOutside(folder string) error {
	s, err := cluster.Open(folder)
	switch {
	case err == nil:
		defer s.Close()
		return cmp.Or(s.CheckAddress(), cluster.ErrMember)
	case errors.Is(err, cluster.ErrRemoved):
		return cluster.Wipe(folder)
	case errors.Is(err, cluster.ErrNotMember):
		return nil
	}

	return err
}

// checkPorts returns an error unless this machine has the address, and the cluster port and etcd's are free on it.
func checkPorts(address netip.AddrPort) error {
	for _, port := range []uint16{address.Port(), address.Port() + 1} {
		l, err := net.Listen("tcp", netip.AddrPortFrom(address.Addr(), port).String())
		if err != nil {
			return fmt.Errorf("%w: expected an address of this machine, with ports %d and %d free",
				err, address.Port(), address.Port()+1)
		}
		l.Close()
	}

	return nil
}

// prepare checks the machine, and makes its folder. undo puts the folder back as it was.
func (n Newcomer) prepare() (files etcdFiles, undo func() error, err error) {
	if err := cluster.CheckName(n.Name); err != nil {
		return files, nil, fmt.Errorf("%w; choose one with --name", err)
	}

	if err := CheckOutside(n.Folder); err != nil {
		return files, nil, err
	}

	if err := checkPorts(n.address()); err != nil {
		return files, nil, err
	}

	if files, err = n.Settings.etcdFiles(); err != nil {
		return files, nil, err
	}

	undo, err = makeFolder(n.Folder)
	return files, undo, err
}

// makeFolder makes an empty cluster folder. It refuses one that has anything in it, because leaving wipes the folder.
func makeFolder(folder string) (undo func() error, err error) {
	entries, err := os.ReadDir(folder)
	existed := err == nil

	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" }) { // it may be a disk of its own
		return nil, fmt.Errorf("%s has files but no identity: move them away first", folder)
	}

	return func() error {
		if err := cluster.Wipe(folder); err != nil || existed {
			return err
		}
		return os.Remove(folder)
	}, os.MkdirAll(folder, 0o700)
}

// Found makes the machine the first of a new cluster. undo deletes the cluster again.
func (n Newcomer) Found(roles []cluster.Role) (undo func() error, err error) {
	files, undo, err := n.prepare()
	if err != nil {
		return nil, err
	}

	data := cluster.EtcdFolder(n.Folder, 0)
	if len(n.Settings.Endpoints) > 0 {
		err = files.store(n.Folder)
	} else {
		err = os.MkdirAll(data, 0o700)
		if err == nil {
			err = os.WriteFile(filepath.Join(data, seedFile), nil, 0o600)
		}
	}

	if err == nil {
		err = cluster.Init(n.Folder, cluster.Machine{Name: n.Name, Address: n.address(), Roles: roles}, func(r *cluster.Roster) {
			r.Endpoints = n.Settings.Endpoints
			r.Voters = n.Settings.Voters
		})
	}

	if err != nil {
		return nil, errors.Join(err, undo())
	}

	return undo, nil
}

// Join joins the cluster of the director at HOST:PORT. replace is the ID of the machine whose place it takes, or empty.
// undo leaves the cluster again; the token stays used.
func (n Newcomer) Join(ctx context.Context, director string, token cluster.Token, replace string) (undo func() error, err error) {
	if to, _ := netip.ParseAddrPort(director); n.Address.IsLoopback() && !to.Addr().IsLoopback() {
		return nil, fmt.Errorf("no other machine can reach %v: choose another --address", n.Address)
	}

	files, wipe, err := n.prepare()
	if err != nil {
		return nil, err
	}

	candidate := cluster.NewCandidate()
	w, err := n.apply(ctx, director, token, candidate, replace)
	if err != nil {
		return nil, errors.Join(err, wipe())
	}

	stranded := fmt.Errorf("the cluster still lists this machine: run drover cluster remove %s on a director", w.ID)
	if files.Authority == nil || w.Etcd.Authority == nil {
		files = w.Etcd
	}

	err = files.store(n.Folder)
	if err == nil {
		err = candidate.Save(n.Folder, token, w.Welcome)
	}
	if err != nil {
		return nil, errors.Join(err, stranded, wipe())
	}

	return func() error {
		s, err := cluster.Open(n.Folder)
		if err == nil {
			err = callDirector(context.WithoutCancel(ctx), s, "/v1/leave", control.None{}, &control.None{})
			s.Close()
		}
		if err != nil {
			return errors.Join(stranded, wipe())
		}

		return wipe()
	}, nil
}

// apply sends the request to join. The same candidate may repeat it.
func (n Newcomer) apply(ctx context.Context, director string, token cluster.Token, c *cluster.Candidate, replace string) (w welcome, err error) {
	for end := time.Now().Add(joinTimeout); ; {
		err = post(ctx, token.TLS(), director, "/v1/join", c.Request(token, n.Name, n.address(), replace), &w, maxAnswer)
		refusal, answered := errors.AsType[*control.Error](err)
		switch {
		case err == nil, errors.Is(err, cluster.ErrForeignToken), answered && refusal.Status != http.StatusServiceUnavailable:
			return w, err
		case !answered:
			return w, fmt.Errorf("can't reach the director: %w; check that its agent runs, and that the port is open", err)
		case time.Now().After(end) || sleep.For(ctx, regularly) != nil:
			return w, fmt.Errorf("the director can't add this machine: %w", err)
		}
	}
}
