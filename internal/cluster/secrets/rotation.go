package secrets

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/keyring"
)

// A Change is the rotation of one secret. While it is idle, Old and New are both the current value.
type Change struct {
	cluster.Rotation
	Old, New string
}

// Values returns the values that members accept at this step. They use the first.
func (c Change) Values() []string {
	switch c.Step {
	case cluster.Accept:
		return []string{c.Old, c.New}
	case cluster.Use:
		return []string{c.New, c.Old}
	}

	return []string{c.New}
}

func (r record) change() Change {
	switch r.Rotation.Step {
	case cluster.Idle:
		return Change{r.Rotation, string(r.Content), string(r.Content)}
	case cluster.Accept:
		return Change{r.Rotation, string(r.Content), string(r.Other)}
	}

	return Change{r.Rotation, string(r.Other), string(r.Content)}
}

// Rotatable returns the secrets that the cluster has, and that Advance takes.
func Rotatable(ctx context.Context, s *cluster.Session) (names []string, _ error) {
	for _, k := range kinds {
		d, err := s.Read(ctx, prefix+k.name)
		if err != nil {
			return nil, err
		}
		if d.Serial > 0 && k.fresh != nil {
			names = append(names, k.name)
		}
	}

	return names, nil
}

// InRotation returns the secrets that this machine has stored in the middle of a rotation.
func InRotation(s *cluster.Session) map[string]cluster.Rotation {
	open := map[string]cluster.Rotation{}
	for _, k := range kinds {
		if r, _ := k.stored(s); r.Rotation.Step != cluster.Idle { // Sync reports a document that can't be read
			open[k.name] = r.Rotation
		}
	}

	return open
}

// Files returns the name of a secret, and the name of the secret which is derived from it.
func Files(name string) []string {
	if k, _ := find(name); k.derived != "" {
		return []string{name, k.derived}
	}
	return []string{name}
}

// Holds reports whether m gets a file with the secret.
func Holds(m cluster.Machine, name string) bool {
	k, _ := find(name) // an unknown one has no holders
	return has(m, k.holders)
}

// ReadChange returns the newest state of a secret.
func ReadChange(ctx context.Context, s *cluster.Session, name string) (Change, error) {
	r, err := decode(s.Read(ctx, prefix+name))
	return r.change(), err
}

// Advance takes a secret's rotation to the step after from, which all members must have reached. Derive comes next.
func Advance(ctx context.Context, s *cluster.Session, name string, from cluster.Rotation) error {
	k, err := find(name)
	if err != nil {
		return err
	}

	r, err := decode(s.Read(ctx, prefix+name))
	if err != nil {
		return err
	}
	if r.Rotation != from {
		return cluster.ErrOvertaken
	}

	r.Rotation = from.Next(s.Roster())
	switch r.Rotation.Step {
	case cluster.Accept:
		r.Other = []byte(k.fresh(string(r.Content)))
	case cluster.Use:
		r.Earlier = append(r.Earlier, fingerprint(string(r.Content)))
		r.Content, r.Other = r.Other, r.Content
	case cluster.Idle:
		r.Other = nil
	}

	return k.store(ctx, s, r)
}

// Derive publishes the secret that is derived from the named one, if it has one.
func Derive(ctx context.Context, s *cluster.Session, name string) error {
	switch name {
	case directorKey:
		return derive(ctx, s)

	case DatabaseSecret:
		k, _ := find(CheckSecret)
		old, errOld := decode(s.Read(ctx, prefix+k.name))
		from, err := decode(s.Read(ctx, prefix+name))
		text := DatabasePassword(string(from.Content), checker.RoleLogin) + "\n"

		err = errors.Join(errOld, err)
		if err != nil || string(old.Content) == text {
			return err
		}

		return k.publish(ctx, s, old, text)
	}

	return nil
}

// stage keeps both values beside the secret's file for as long as members accept both. It deletes only values of the
// cluster's.
func (l *local) stage() error {
	c := l.record.change()
	for path, want := range map[string]string{l.Path + keyring.Next: c.New, l.Path + keyring.Retiring: c.Old} {
		var err error
		switch text, found, _ := readFile(path); { // an unusable file is replaced, or left alone
		case len(c.Values()) > 1:
			if text != want {
				err = atomicfile.WriteLike(path, []byte(want), l.Path)
			}
		case found && (text == c.New || slices.Contains(l.record.Earlier, fingerprint(text))):
			err = os.Remove(path)
		}

		if err != nil {
			return fmt.Errorf("change %s: %w", path, err)
		}
	}

	return nil
}
