package htpasswd

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	largestFile  = 16 << 20
	mostWarnings = 5 // about the lines of one file
	// clockTick is more than the step of a file's times. A second change within it may leave them as they are.
	clockTick = 20 * time.Millisecond
)

// A List has the users of a basic_auth guard, and follows the changes of its file. Any goroutine may use it.
type List struct {
	settings *model.BasicAuth
	warn     func(error)

	current atomic.Pointer[users]
	reading sync.Mutex // protects missed
	missed  bool       // the last read has failed
}

// users are one version of a List.
type users struct {
	byName map[string]*user // nil for a name with an unusable hash
	all    []*user
	secret [sha256.Size]byte // made of all hashes, so it is the same on each node
	file   fs.FileInfo       // nil if the file must be read again
}

type user struct {
	hash    string
	matches matcher
	proven  proof
}

// NewList reads nothing yet. warn gets the Problems of each version of the file, once.
func NewList(settings *model.BasicAuth, warn func(error)) *List {
	return &List{settings: settings, warn: warn}
}

// Problems returns why the file can't be read, or else its unusable lines.
func (l *List) Problems() []error {
	_, warnings, err := l.read(nil)
	if err != nil {
		return []error{refusal(err)}
	}
	return warnings
}

func refusal(err error) error { return fmt.Errorf("%w: all clients are refused", err) }

// users returns the users as the file has them at this moment.
func (l *List) users() (*users, error) {
	old := l.current.Load()
	if l.holds(old) {
		return old, nil
	}

	l.reading.Lock()
	defer l.reading.Unlock()

	old = l.current.Load()
	if l.holds(old) {
		return old, nil
	}

	u, warnings, err := l.read(old)
	if err != nil && !l.missed {
		l.warn(refusal(err))
	}

	l.missed = err != nil
	if l.missed {
		return nil, err
	}

	if old == nil || old.secret != u.secret {
		for _, w := range warnings {
			l.warn(w)
		}
	}

	l.current.Store(u)
	return u, nil
}

// holds reports whether a version is still the current one.
func (l *List) holds(u *users) bool {
	if u == nil || l.settings.File == "" {
		return u != nil
	}

	now, err := privsep.Stat(l.settings.File)
	return err == nil &&
		u.file != nil &&
		os.SameFile(now, u.file) &&
		now.Size() == u.file.Size() &&
		changed(now).Equal(changed(u.file))
}

// changed returns a file's ctime, which no copy can set back.
func changed(info fs.FileInfo) time.Time { return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix()) }

// read makes a new version. The unchanged users of old, which may be nil, keep their proven passwords.
func (l *List) read(old *users) (u *users, warnings []error, err error) {
	u = &users{byName: map[string]*user{}}
	text := ""
	if l.settings.File != "" {
		if text, u.file, err = readFile(l.settings.File); err != nil {
			return nil, nil, err
		}
	}

	u.secret = sha256.Sum256(fmt.Append(nil, l.settings.Users, text))
	for _, fixed := range l.settings.Users {
		_ = u.add(fixed.Name, fixed.Hash, old) // proxyconf has checked it
	}

	for number, line := range input.Lines(text) {
		if err := u.addLine(strings.TrimSpace(line), old); err != nil && len(warnings) < mostWarnings {
			warnings = append(warnings, fmt.Errorf("%s:%d: the line admits nobody: %w", l.settings.File, number, err))
		}
	}

	return u, warnings, nil
}

// addLine reads NAME:HASH[:COMMENT].
func (u *users) addLine(line string, old *users) error {
	if line == "" || line[0] == '#' {
		return nil
	}

	name, rest, ok := strings.Cut(line, ":")
	if !ok || name == "" {
		return errors.New("expected NAME:HASH")
	}

	hash, _, _ := strings.Cut(rest, ":")
	return u.add(name, hash, old)
}

func (u *users) add(name, hash string, old *users) error {
	if _, ok := u.byName[name]; ok {
		return errors.New("an earlier user has the same name")
	}

	added := &user{hash: hash, matches: parseHash(hash)}
	if added.matches == nil {
		u.byName[name] = nil
		return ErrUnsupported
	}

	if old != nil && old.byName[name] != nil && old.byName[name].hash == hash {
		added = old.byName[name]
	}

	u.byName[name] = added
	u.all = append(u.all, added)
	return nil
}

// readFile returns no FileInfo for a file that is too new to tell its next change by.
func readFile(name string) (string, fs.FileInfo, error) {
	file, err := privsep.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return "", nil, err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() > largestFile {
		return "", nil, fmt.Errorf("%s: expected a regular file of at most %d MiB", name, largestFile>>20)
	}
	if time.Since(changed(info)).Abs() < clockTick {
		info = nil
	}

	data, err := input.ReadAll(file, largestFile)
	return input.Text(data), info, err
}
