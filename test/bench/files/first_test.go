//go:build bench

package files

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/files"
	"github.com/drover-lvs/drover/test/must"
)

// TestBenchFirstSync measures a large tree's way to an empty server, from the agents' start until all is on the disk.
func TestBenchFirstSync(t *testing.T) {
	options := must.Get(rounds.FromEnvironment(3))
	count := options.Scale(200_000)

	var race rounds.Race
	for round := 0; round < options.Rounds && options.Chosen("first"); round++ {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			c := files.New(t, 2)
			last := plantTree(c, count)
			peer := rounds.Measure(func() { runRsync(c) })
			ours := rounds.Measure(func() { syncUntil(t, c, last) })

			c.Same()
			race.Add("first sync", ours, peer)
			t.Logf("%.1f beside %.1f", ours, peer)
		})
	}

	must.NoError(t, race.Table(fmt.Sprint(count, " files of 4 KB, beside rsync --fsync")).Print(os.Stdout))
}

// plantTree fills the origin's tree, and returns the file that is sent last.
func plantTree(c *files.Cluster, count int) (last string) {
	content := make([]byte, 4096)
	for i := range count {
		last = fmt.Sprintf("%04d/%06d", i/100, i)
		path := filepath.Join(c.Servers[0].Site, last)

		_, _ = rand.Read(content)
		c.Must(os.MkdirAll(filepath.Dir(path), 0o755))
		c.Must(os.WriteFile(path, content, 0o644))
	}

	syscall.Sync()
	return last
}

func runRsync(c *files.Cluster) {
	from, to := c.Servers[0], c.Servers[1]
	rsync := exec.Command("rsync", "-aHAX", "--fsync", "-e", "ssh -F "+c.Login.Config, from.Site+"/", to.Addr.String()+":"+to.Home+"/plain")

	c.Must(from.Start(rsync))
	c.Must(rsync.Wait())
	syscall.Sync()
}

func syncUntil(t *testing.T, c *files.Cluster, last string) {
	c.Start()
	must.Within(t, 30*time.Minute, "the last file", func() bool {
		_, err := os.Lstat(filepath.Join(c.Servers[1].Site, last))
		return err == nil
	})
	syscall.Sync()
}
