package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/rsync"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A tree with releases holds releases/1, releases/2, ... and a link to one of them. They are synced
// like any other files.
const (
	releasesFolder    = "releases"
	unfinishedRelease = "releases/.drover-release" // such names are never synced
)

// Released says what drover files release or rollback did.
type Released struct {
	Release int       `json:"release"`
	Removed []int     `json:"removed,omitempty"`
	Servers []Outcome `json:"servers"` // one with an error switches when it has caught up
}

func releasePath(n int) string { return path.Join(releasesFolder, strconv.Itoa(n)) }

// currentRelease returns the name of the release to which the current link points, or "".
func (t *tree) currentRelease() string {
	if t.Releases == 0 {
		return ""
	}
	target, _ := os.Readlink(path.Join(t.Path, replica.CurrentLink))
	_, name := path.Split(target)
	return name
}

// releases returns the numbers of the releases in ascending order. It fails unless the tree has releases enabled and
// this server is its origin.
func (t *tree) releases() (numbers []int, err error) {
	if t.Releases == 0 {
		return nil, fmt.Errorf("the tree %s has no releases: add releases COUNT to its block in drover.conf", t.Name)
	}
	if t.claim().Origin != t.self {
		return nil, t.replica.NotOrigin()
	}

	if err := t.replica.Scan(); err != nil {
		return nil, err
	}

	for name, kind := range map[string]os.FileMode{replica.CurrentLink: os.ModeSymlink, releasesFolder: os.ModeDir} {
		if info, err := os.Lstat(path.Join(t.Path, name)); err == nil && info.Mode().Type() != kind {
			return nil, fmt.Errorf("%s is in the way: move it elsewhere", path.Join(t.Path, name))
		}
	}

	if err := os.MkdirAll(path.Join(t.Path, releasesFolder), 0o755); err != nil {
		return nil, err
	}

	entries, err := os.ReadDir(path.Join(t.Path, releasesFolder))
	for _, entry := range entries {
		if n, err := strconv.Atoi(entry.Name()); err == nil && n > 0 {
			numbers = append(numbers, n)
		}
	}

	slices.Sort(numbers)
	return numbers, err
}

func (t *tree) release(ctx context.Context, o Order, meter *progress.Meter) (any, error) {
	t.releasing.Lock()
	defer t.releasing.Unlock()

	old, err := t.releases()
	if err != nil {
		return nil, err
	}

	from := string(o.Path)
	if entries, err := os.ReadDir(from); err != nil {
		return nil, err
	} else if len(entries) == 0 || !path.IsAbs(from) || disk.Within(path.Join(t.Path, releasesFolder), from) {
		return nil, fmt.Errorf("%s: expected a folder that has the new files, and does not contain the tree", o.Path)
	}

	n := slices.Max(append([]int{0}, old...)) + 1
	if err := t.stage(ctx, o, n, meter); err != nil {
		return nil, errors.Join(fmt.Errorf("nothing was released: %w", err), t.replica.Drop(releasePath(n)))
	}

	if o.Stage {
		return t.dropAbandoned(n, old)
	}

	return t.switchTo(ctx, Released{
		Release: n,
		Removed: surplus(append(old, n), t.Releases, n, t.currentNumber()),
	}, meter)
}

func (t *tree) currentNumber() int {
	n, _ := strconv.Atoi(t.currentRelease())
	return n
}

// surplus returns the oldest releases beyond the count to keep. Requests may still use the release
// that was in force, so that one stays.
func surplus(all []int, keep, next, was int) []int {
	others := slices.DeleteFunc(slices.Clone(all), func(n int) bool { return n == next || n == was })
	return others[:min(len(others), max(0, len(all)-keep))]
}

// dropAbandoned removes the releases between the current one and the staged one. They were rolled
// back or never live, so no later rollback must reach them.
func (t *tree) dropAbandoned(staged int, old []int) (Released, error) {
	r := Released{Release: staged, Servers: []Outcome{}}
	current := t.currentNumber()
	for _, n := range old {
		if current > 0 && n > current {
			if err := t.replica.Drop(releasePath(n)); err != nil {
				return r, fmt.Errorf("remove release %d: %w", n, err)
			}
			r.Removed = append(r.Removed, n)
		}
	}

	return r, nil
}

func (t *tree) switchRelease(ctx context.Context, o Order, meter *progress.Meter) (any, error) {
	t.releasing.Lock()
	defer t.releasing.Unlock()

	all, err := t.releases()
	if err != nil || !slices.Contains(all, o.Release) {
		return nil, cmp.Or(err, fmt.Errorf("the tree %s has no release %d: it has %v", t.Name, o.Release, all))
	}

	all = slices.DeleteFunc(all, func(n int) bool { return n > o.Release }) // going back must not cost an older release
	return t.switchTo(ctx, Released{
		Release: o.Release,
		Removed: surplus(all, t.Releases, o.Release, t.currentNumber()),
	}, meter)
}

// stage copies the folder o.Path into the tree as releases/N, and waits until all servers have it.
// With o.Force, a server that fails to get it causes no error.
func (t *tree) stage(ctx context.Context, o Order, n int, meter *progress.Meter) error {
	meter.Begin("copying", 0, "")

	// The copy gets its number when it is complete, so a rollback never finds half a release.
	unfinished := path.Join(t.Path, unfinishedRelease)
	defer func() { _ = os.RemoveAll(unfinished) }()

	if err := os.RemoveAll(unfinished); err != nil {
		return err
	}

	if err := rsync.Copy(ctx, string(o.Path), unfinished); err != nil {
		return err
	}

	if err := os.Rename(unfinished, path.Join(t.Path, releasePath(n))); err != nil {
		return err
	}

	outcomes, err := t.sync(ctx, t.links, meter)
	if behind := firstError(outcomes); behind != nil && !o.Force {
		return fmt.Errorf("%w. With --force, that server switches when it has caught up", behind)
	}

	return err
}

func (t *tree) rollback(ctx context.Context, _ Order, meter *progress.Meter) (any, error) {
	t.releasing.Lock()
	defer t.releasing.Unlock()

	all, err := t.releases()
	at, _ := slices.BinarySearch(all, t.currentNumber())
	if err != nil || at == 0 {
		return nil, cmp.Or(err, fmt.Errorf("the tree %s has no earlier release", t.Name))
	}

	return t.switchTo(ctx, Released{Release: all[at-1]}, meter)
}

func (t *tree) switchTo(ctx context.Context, r Released, meter *progress.Meter) (_ Released, err error) {
	link := disk.Entry{
		Kind:  disk.Symlink,
		Data:  disk.Text(releasePath(r.Release)),
		UID:   uint32(os.Getuid()),
		GID:   uint32(os.Getgid()),
		Mtime: time.Now().UnixNano(),
	}

	if err := t.replica.Make(replica.CurrentLink, link); err != nil {
		return r, fmt.Errorf("switch the link: %w", err)
	}

	t.emit("RELEASED", slog.LevelInfo, "release %d is live", r.Release)
	if r.Servers, err = t.sync(ctx, t.links, meter); err != nil {
		return r, err
	}

	for _, n := range r.Removed {
		if err := t.replica.Drop(releasePath(n)); err != nil {
			return r, fmt.Errorf("release %d is live, but can't remove release %d: %w", r.Release, n, err)
		}
	}

	return r, nil
}
