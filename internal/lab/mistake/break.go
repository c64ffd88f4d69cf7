package mistake

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// Errors returned by Break.
var (
	// ErrLab says that the mistake needs another kind of lab.
	ErrLab = errors.New("needs another lab")
	// ErrBroken says that the lab has a mistake already.
	ErrBroken = errors.New("has a mistake already")
)

// A Change is what Break did on one node.
type Change struct {
	Node string `json:"node"`
	// Lines are shell commands, and comments for what no command does.
	Lines []string `json:"lines"`
}

// Break makes a mistake in a lab, and returns what it did. A lab has one mistake at a time. If
// Break fails, it leaves the lab as it was.
func Break(ctx context.Context, l *lab.Lab, m Mistake) ([]Change, error) {
	if !m.Fits(l.Config) {
		return nil, fmt.Errorf("%s %w", m.Name, ErrLab)
	}

	for _, s := range m.steps {
		if commands, ok := s.action.(shell); ok {
			if err := commands.missingProgram(); err != nil {
				return nil, err
			}
		}
	}

	unlock, err := lock(l)
	if err != nil {
		return nil, err
	}
	defer unlock()

	if name := Current(l); name != "" {
		return nil, fmt.Errorf("lab %q %w: %s", l.Config.Name, ErrBroken, name)
	}

	// The name is stored first, so that Mend can clean up after a Break that was killed.
	if err := atomicfile.Write(nameFile(l), []byte(m.Name), 0o644); err != nil {
		return nil, err
	}

	var changes []Change
	for i, s := range m.steps {
		for _, node := range s.nodes {
			lines, err := s.do(ctx, l, node)
			if err != nil {
				return nil, errors.Join(err, undo(context.WithoutCancel(ctx), l, m.steps[:i+1]))
			}
			if len(lines) > 0 {
				changes = append(changes, Change{node, lines})
			}
		}
	}

	return changes, nil
}

// Mend undoes the lab's mistake, and returns its name, or "" if the lab has none. A file that Break edited loses all
// later edits too. If Mend fails, call it again.
func Mend(ctx context.Context, l *lab.Lab) (string, error) {
	unlock, err := lock(l)
	if err != nil {
		return "", err
	}
	defer unlock()

	name := Current(l)
	if name == "" {
		return "", nil
	}

	m, ok := Find(name)
	if !ok {
		return "", fmt.Errorf("this version can't undo the mistake %q: build the lab again", name)
	}

	return name, undo(ctx, l, m.steps)
}

// Current returns the name of the lab's mistake, or "".
func Current(l *lab.Lab) string {
	name, _ := os.ReadFile(nameFile(l)) // a lab without the file has no mistake
	return string(name)
}

func nameFile(l *lab.Lab) string { return filepath.Join(l.Folder(), "mistake") }

// undo reverts steps, the last one first. It forgets the lab's mistake only if all succeed.
func undo(ctx context.Context, l *lab.Lab, steps []step) (err error) {
	for _, s := range slices.Backward(steps) {
		for _, node := range s.nodes {
			err = errors.Join(err, s.undo(ctx, l, node))
		}
	}
	if err != nil {
		return fmt.Errorf("undo the mistake: %w", err)
	}

	return os.Remove(nameFile(l))
}

// lock lets one process at a time break or mend a lab. The lab's own lock can't serve, because some steps take it.
func lock(l *lab.Lab) (unlock func(), err error) {
	file, err := os.OpenFile(nameFile(l)+".lock", os.O_CREATE|os.O_RDONLY, 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("lab %q is %w", l.Config.Name, lab.ErrNotUp)
	}
	if err != nil {
		return nil, fmt.Errorf("lock lab %q: %w", l.Config.Name, err)
	}

	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX); err != nil {
		file.Close()
		return nil, fmt.Errorf("lock lab %q: %w", l.Config.Name, err)
	}

	return func() { file.Close() }, nil
}
