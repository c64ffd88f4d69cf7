package secrets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// A Status says how a machine's file relates to the cluster's value.
type Status string

// The statuses.
const (
	Same      Status = "same"
	Written   Status = "written"   // by this Sync
	Published Status = "published" // by this Sync, from the file
	Missing   Status = "missing"   // the next Sync writes it
	Outdated  Status = "outdated"  // the next Sync replaces it
	OnlyHere  Status = "only here" // no director has published it yet
	Differs   Status = "differs"   // the file stays as it is; Err says what to do
	Failed    Status = "failed"
)

// A State is one secret on this machine.
type State struct {
	Name   string
	Path   string
	Status Status
	Err    error // with Differs and Failed
}

// A local is a secret as this machine and the cluster have it.
type local struct {
	State
	kind   kind
	text   string
	record record
}

// look compares a file with the cluster's value on disk. Status is empty if neither exists.
func look(s *cluster.Session, k kind, dir string) local {
	l := local{State: State{Name: k.name, Path: filepath.Join(dir, k.name)}, kind: k}
	text, found, fileErr := readFile(l.Path)
	r, err := k.stored(s)

	text = k.plain(text)
	l.text = text
	l.record = r

	err = cmp.Or(fileErr, err)
	switch {
	case err != nil:
		l.Status = Failed
		l.Err = err
	case !r.exists() && !found:
	case !r.exists():
		l.Status = OnlyHere
	case !found:
		l.Status = Missing
	case fingerprint(text) == fingerprint(string(r.Content)):
		l.Status = Same
	case slices.Contains(r.Earlier, fingerprint(text)):
		l.Status = Outdated
	default:
		l.Status = Differs
		l.Err = fmt.Errorf("%s differs from the cluster's: move it away to get that one, or publish it with drover cluster secrets set", l.Path)
	}

	return l
}

// List returns the secrets that this machine's roles need, where the cluster or dir has them. It changes nothing.
func List(s *cluster.Session, dir string) []State {
	var states []State
	self := s.Self()
	for _, k := range kinds {
		if l := look(s, k, dir); has(self, k.holders) && l.Status != "" {
			states = append(states, l.State)
		}
	}

	return states
}

// Sync writes the secrets that this machine's roles need into dir, and hands the cluster the secrets that the cluster
// lacks. It replaces a file only if the file holds an earlier value of the cluster's. Writing needs no quorum; the
// error is about the rest, and the states are valid with it.
func Sync(ctx context.Context, s *cluster.Session, dir string) ([]State, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}

	var states []State
	var failure error
	attempt := func(step func() error) {
		if errors.Is(failure, store.ErrUnavailable) { // each further step would wait as long
			return
		}
		if err := step(); !errors.Is(err, store.ErrChanged) { // another machine was quicker
			failure = errors.Join(failure, err)
		}
	}

	self := s.Self()
	if self.Has(cluster.Director) {
		attempt(func() error { return takeOffers(ctx, s) })
	}

	for _, k := range kinds {
		if k.name == agentKey && self.Has(cluster.Director) {
			attempt(func() error { return derive(ctx, s) })
		}
		if !has(self, k.holders) {
			continue
		}

		l := look(s, k, dir)
		needsSharing := l.Status == OnlyHere || l.Status == "" && k.always
		if has(self, k.makers) && needsSharing {
			attempt(func() error { return l.share(ctx, s, dir) })
		}

		l.write()

		if l.Status == Same || l.Status == Written {
			l.Err = l.stage()
			if l.Err != nil {
				l.Status = Failed
			}
		}

		if l.Status != "" {
			states = append(states, l.State)
		}
	}

	return states, failure
}

// share publishes or offers a secret that the cluster lacks.
func (l *local) share(ctx context.Context, s *cluster.Session, dir string) error {
	if l.Status == "" {
		l.text = l.kind.fresh("")
	}

	if err := l.kind.validate(l.text); err != nil {
		l.Status = Failed
		l.Err = fmt.Errorf("%s: %w", l.Path, err)
		return nil
	}

	if !s.Self().Has(cluster.Director) {
		return l.kind.offer(ctx, s, l.text)
	}

	if err := l.kind.publish(ctx, s, l.record, l.text); err != nil {
		return err
	}

	*l = look(s, l.kind, dir)
	if l.Status == Same {
		l.Status = Published
	}

	return nil
}

func (l *local) write() {
	switch l.Status {
	case Missing:
		l.Err = l.kind.create(l.Path, l.record.Content)
	case Outdated:
		if l.Name == BackupKey {
			_ = os.Remove(l.Path + ".pub") // ssh needs none, but would offer the old key from it
		}
		l.Err = atomicfile.Update(l.Path, l.record.Content)
	default:
		return
	}

	l.Status = Written
	if l.Err != nil {
		l.Status = Failed
		l.Err = fmt.Errorf("write %s: %w", l.Path, l.Err)
	}
}
