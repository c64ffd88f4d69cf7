package failover

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/trackfile"
)

// setFiles reads the tracked files of a new configuration. A newly tracked file that is empty or can't be read counts
// as 0, as in keepalived.
func (t *trackers) setFiles() {
	before := t.files
	t.files = map[string]trackState{}

	used := t.used(func(track *vrrpconf.Track) []vrrpconf.Tracked { return track.Files })
	for _, f := range t.config.VRRP.Files {
		if !used[f.Name] {
			continue
		}

		s, known := before[f.Name]
		if !known {
			s = fileState(f.Path, 0)
		}

		t.files[f.Name] = s
	}

	t.readFiles("")
}

func fileState(path string, n int) trackState {
	return trackState{healthy: n == 0, number: n, reason: fmt.Sprintf("%s says %d", path, n)}
}

// readFiles reads the tracked files. An empty file keeps its last value, because a program may be
// about to write to it. The argument is the path of a file that its writer has just closed, if any:
// then only that file is read, and it counts even if it is empty.
func (t *trackers) readFiles(closed string) {
	for _, f := range t.config.VRRP.Files {
		if closed != "" && f.Path != closed {
			continue
		}

		if _, used := t.files[f.Name]; !used {
			continue
		}

		value, err := trackfile.Read(f.Path)
		if t.readFailed("track_file "+f.Name, err) {
			continue
		}

		mayBeIncomplete := value.Empty && f.Path != closed
		if mayBeIncomplete {
			continue
		}

		s := fileState(f.Path, value.Number)
		s.reason = cmp.Or(value.Doubt, s.reason)
		if value.Doubt != "" && s.reason != t.files[f.Name].reason {
			t.log.Warn("track_file " + f.Name + ": " + value.Doubt)
		}

		t.files[f.Name] = s
	}
}

// unreadFiles returns the tracked files that can't be read, and so keep their last value.
func (t *trackers) unreadFiles() (all []status.LeftOut) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, f := range t.config.VRRP.Files {
		_, used := t.files[f.Name]
		failure := t.failures["track_file "+f.Name]
		if used && failure != "" {
			all = append(all, status.LeftOut{
				Where:  t.config.File,
				Reason: "track_file " + f.Name + ": " + failure,
			})
		}
	}

	return all
}

// followFiles reads the tracked files when they are written, and at each pollInterval, until ctx ends.
func (t *trackers) followFiles(ctx context.Context) {
	var paths []string

	t.mu.Lock()
	for _, f := range t.config.VRRP.Files {
		if _, used := t.files[f.Name]; used {
			paths = append(paths, f.Path)
		}
	}
	t.mu.Unlock()

	if len(paths) == 0 {
		return
	}

	read := func(closed string) { t.update(func() { t.readFiles(closed) }) }

	var watching sync.WaitGroup
	defer watching.Wait()

	watching.Go(func() {
		if err := trackfile.Watch(ctx, paths, read); err != nil {
			t.log.Warn("can't watch the tracked files: they are read only once a second", "error", err)
		}
	})

	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			read("")
		}
	}
}
