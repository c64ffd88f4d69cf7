package mariadb

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	checkpointFormat = 1
	checkpointEvery  = 10 * time.Second
	checkpointLife   = 24 * time.Hour
)

// A checkpoint is a file with which an interrupted comparison of all data goes on. If the file is lost, the comparison
// only begins again. So no error of a checkpoint is reported.
type checkpoint struct {
	Format  int               `json:"format"`
	Servers string            `json:"servers"` // what must be the same for a comparison to go on
	Began   time.Time         `json:"began"`
	Saved   time.Time         `json:"saved"`
	Tables  compare.Bookmarks `json:"tables"`

	path     string
	replicas []*compare.Replica // that take part
}

// newCheckpoint returns an empty checkpoint for a comparison with the primary p.
func (c *Cluster) newCheckpoint(p *server, live *compare.Live) *checkpoint {
	var names []string
	var replicas []*compare.Replica
	for i, s := range c.servers.without(p) {
		if r := live.Replicas[i]; r.Err == nil {
			names = append(names, s.Name)
			replicas = append(replicas, r)
		}
	}

	// Old bookmarks must not clear a difference that another comparison has found since.
	differing := topology.EncodeNote(verifiedIn(&p.Record).Differing)

	return &checkpoint{
		Format:   checkpointFormat,
		Servers:  fmt.Sprintln(p.Name, p.Record.Epoch, names, differing),
		Began:    time.Now(),
		Saved:    time.Now(),
		Tables:   compare.Bookmarks{},
		path:     filepath.Join(c.config.RescueFolder, c.self.Name+"-verify.json"),
		replicas: replicas,
	}
}

// resume takes over the stored checkpoint and returns its bookmarks, or nil if it is of no use.
func (cp *checkpoint) resume() compare.Bookmarks {
	var stored checkpoint
	text, err := os.ReadFile(cp.path)
	if err != nil || json.Unmarshal(text, &stored) != nil {
		return nil
	}

	if stored.Format != cp.Format || stored.Servers != cp.Servers || time.Since(stored.Saved).Abs() > checkpointLife {
		return nil
	}

	cp.Began = stored.Began
	maps.Copy(cp.Tables, stored.Tables)
	return stored.Tables
}

func (cp *checkpoint) reach(table string, b compare.Bookmark) {
	cp.Tables[table] = b
	if time.Since(cp.Saved) >= checkpointEvery {
		cp.save()
	}
}

func (cp *checkpoint) save() {
	cp.Saved = time.Now()

	// A bookmark has the key of a row, which may be a secret.
	_ = os.MkdirAll(filepath.Dir(cp.path), 0o700)
	_ = atomicfile.Fill(cp.path, 0o600, func(w io.Writer) error { return json.NewEncoder(w).Encode(cp) })
}

// close keeps the checkpoint only if the comparison has ended early: with an error, or for one of its replicas.
func (cp *checkpoint) close(cause error) {
	if len(cp.replicas) == 0 { // Nothing was compared, so an earlier checkpoint stays.
		return
	}

	unfinished := cause != nil || slices.ContainsFunc(cp.replicas, func(r *compare.Replica) bool { return r.Err != nil })
	if unfinished && len(cp.Tables) > 0 {
		cp.save()
	} else {
		_ = os.Remove(cp.path)
	}
}
