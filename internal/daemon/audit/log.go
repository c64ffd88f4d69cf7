package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

// defaultSize is the size in bytes at which a Log is rotated. It holds about 10,000 entries.
const defaultSize = 4 << 20

// A Log is an audit file. When it is full it becomes Path.1, and replaces the older entries there.
type Log struct {
	Path string
	Size int64 // the size at which the file is rotated, in bytes; 0: 4 MiB
	// Open opens the file for writing. nil means os.OpenFile.
	Open func(path string, flags int, mode fs.FileMode) (*os.File, error)

	mu    sync.Mutex // protects the files and what follows
	ready bool       // the file ends with a whole line, and last is known
	last  Entry
}

// Add appends a change, and waits until it is on the disk.
func (l *Log) Add(c control.Change) (Entry, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.ready {
		if err := l.resume(); err != nil {
			return Entry{}, err
		}
	}

	e := Entry{Format: format, Seq: l.last.Seq + 1, Time: time.Now(), Change: c, Previous: l.last.Hash}
	line, err := e.seal()
	if err == nil {
		err = l.write(line)
	}

	l.ready = err == nil
	if err != nil {
		return Entry{}, err
	}

	l.last = e
	return e, nil
}

// resume loads the last entry, so that the hash chain continues from it. It removes a partial line that a crash or a
// full disk has left.
func (l *Log) resume() error {
	trail, err := l.read()
	if err != nil {
		return err
	}

	if n := len(trail.Entries); n > 0 {
		l.last = trail.Entries[n-1]
	}

	text, err := os.ReadFile(l.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return os.MkdirAll(filepath.Dir(l.Path), 0o700)
	}

	if whole := len(wholeLines(text)); err == nil && whole < len(text) {
		f, err := l.open()
		if err != nil {
			return err
		}
		return errors.Join(f.Truncate(int64(whole)), f.Close())
	}

	return err
}

func (l *Log) open() (*os.File, error) {
	open := l.Open
	if open == nil {
		open = os.OpenFile
	}
	return open(l.Path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
}

func wholeLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }

func (l *Log) write(line []byte) error {
	if info, err := os.Stat(l.Path); err == nil && info.Size()+int64(len(line)) > cmp.Or(l.Size, defaultSize) {
		if err := os.Rename(l.Path, l.Path+".1"); err != nil {
			return err
		}
	}

	f, err := l.open()
	if err != nil {
		return err
	}

	_, err = f.Write(line)
	return errors.Join(err, f.Sync(), f.Close())
}

// A Trail holds the entries read from an audit log, and says where their hash chain breaks, if it does.
type Trail struct {
	Entries []Entry `json:"entries"`          // oldest first
	Broken  string  `json:"broken,omitempty"` // where the chain of hashes first breaks
}

// Read returns all stored entries, and checks their hash chain.
func (l *Log) Read() (Trail, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.read()
}

func (l *Log) read() (Trail, error) {
	t := Trail{Entries: []Entry{}}
	var last Entry
	for _, path := range []string{l.Path + ".1", l.Path} {
		text, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return t, err
		}

		number := 0
		for line := range bytes.Lines(wholeLines(text)) {
			number++
			e, intact := parse(line)
			oldest := number == 1 && path != l.Path // the entry before it has been dropped
			switch {
			case e.Format > format:
				return t, fmt.Errorf("%s is from a newer Drover: upgrade again, or move the file away", path)
			case !intact:
				t.Broken = cmp.Or(t.Broken, fmt.Sprintf("%s:%d: this entry was changed", path, number))
			case e.Previous != last.Hash && !oldest:
				t.Broken = cmp.Or(t.Broken, fmt.Sprintf("%s:%d: the entry before this one is missing", path, number))
			}

			if e.Seq > 0 {
				t.Entries = append(t.Entries, e)
				last = e
			}
		}
	}

	if l.ready && last.Hash != l.last.Hash {
		t.Broken = cmp.Or(t.Broken, l.Path+": the last entries are missing")
	}

	return t, nil
}
