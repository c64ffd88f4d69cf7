package proxy

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	stateFile    = "overrides.json"
	unreadSuffix = ".unread"
	stateVersion = 1
	largestState = 64 << 20 // bytes
)

// stored is the content of the state file.
type stored struct {
	Version   int              `json:"version"`
	Overrides []storedOverride `json:"overrides"`
}

type storedOverride struct {
	Pool   string `json:"pool"`
	Server string `json:"server"`
	status.Override
}

// restoreOverrides reads the state file. The proxy starts even if that fails, and its verdict says so.
func (p *Proxy) restoreOverrides() {
	overrides, err := readOverrides(filepath.Join(p.options.State, stateFile))
	if err != nil {
		p.update(func(f *facts) { f.state = failure{time.Now(), err.Error()} })
	}
	p.pools.Restore(overrides)
}

func readOverrides(path string) (upstream.Overrides, error) {
	text, err := input.ReadText(path, largestState)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	var s stored
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	if s.Version != stateVersion {
		return nil, fmt.Errorf("%s has version %d: expected %d", path, s.Version, stateVersion)
	}

	overrides := upstream.Overrides{}
	for _, o := range s.Overrides {
		overrides[status.ServerID{VirtualServer: o.Pool, RealServer: o.Server}] = o.Override
	}

	return overrides, nil
}

// saveOverrides replaces the state file. It keeps a file that it could not read, under another name.
func (p *Proxy) saveOverrides(overrides upstream.Overrides) error {
	s := stored{Version: stateVersion, Overrides: []storedOverride{}}
	for id, o := range overrides {
		s.Overrides = append(s.Overrides, storedOverride{id.VirtualServer, id.RealServer, o})
	}

	slices.SortFunc(s.Overrides, func(a, b storedOverride) int {
		return cmp.Or(cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.Server, b.Server))
	})

	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}

	path := filepath.Join(p.options.State, stateFile)
	if p.currentFacts().state.reason != "" {
		_ = privsep.Rename(path, path+unreadSuffix) // if this fails, so does the write
	}

	if err := privsep.WriteFile(path, append(text, '\n')); err != nil {
		return fmt.Errorf("nothing has changed, because the override can't be stored: %w", err)
	}

	p.update(func(f *facts) { f.state = failure{} })
	return nil
}
