package lab

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
)

// MaxActive is the most directors in a lab with Config.Active. Their host numbers end below the numbers of client and
// servers.
const MaxActive = 8

// planActive names the directors. If the layout leaves the back network unused, the VIPs come from
// there, so that only a route leads to them.
func (t *Topology) planActive(cfg Config) {
	t.directors = nil
	for i := range cfg.Directors {
		t.directors = append(t.directors, fmt.Sprintf("%s%d", Director, i+1))
	}

	if cfg.Layout == Router {
		for i, prefix := range backNet.only(cfg.Family).Prefixes {
			t.VIPs[i] = host(prefix, vipHost)
		}
	}
}

// StartDaemon starts a program in a node. Down ends it. Its output goes to NAME.log in the lab's folder.
func (l *Lab) StartDaemon(ctx context.Context, node, name string, cmd *exec.Cmd) (p Process, err error) {
	err = l.locked(func() error {
		if p, err = l.spawn(node, filepath.Join(l.folder, name+".log"), cmd); err != nil {
			return fmt.Errorf("start %s on %s: %w", name, node, err)
		}
		l.processes = append(l.processes, p)
		return l.save(ctx)
	})

	return p, err
}

// CutPower unplugs a director, kills its process and unloads its data path. Plug and StartServer bring it back, without
// its connections.
func (l *Lab) CutPower(ctx context.Context, director string) error {
	if err := l.Unplug(director); err != nil {
		return err
	}

	if err := l.KillServer(ctx, director); err != nil {
		return err
	}

	return l.Do(director, unloadDataPath)
}
