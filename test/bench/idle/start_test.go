//go:build bench

package idle

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

// TestBenchList prints the time of ipvsadm -Ln on a loaded data path without services. The first row is the yardstick.
func TestBenchList(t *testing.T) {
	type program struct {
		name, drover string
		ipvsadm      []string
		in           func(func())
		run          string
		seconds      rounds.Values
	}

	old := release.Program(t, release.V020)
	drover := os.Getenv("DROVER")
	programs := []*program{
		{name: "drover ipvsadm, 0.2.0", drover: old, ipvsadm: []string{old, "ipvsadm"}},
		{name: "drover ipvsadm", drover: drover, ipvsadm: []string{drover, "ipvsadm"}},
		{name: "ipvsadm", drover: drover, ipvsadm: []string{filepath.Join(filepath.Dir(drover), "ipvsadm")}},
	}

	links.Enter(t)

	for _, p := range programs {
		links.PrivateRun(t)
		p.in = links.Other(t)
		p.run = os.Getenv("DROVER_RUN")

		p.in(func() {
			links.AddVeth(t, "e0", "e1")
			must.Run(t, p.drover, "datapath", "load", "-i", "e0")
		})
	}

	for range must.Get(rounds.FromEnvironment(200)).Rounds {
		for _, p := range programs {
			cmd := exec.CommandContext(t.Context(), p.ipvsadm[0], append(p.ipvsadm[1:], "-Ln")...)
			cmd.Env = append(os.Environ(), "DROVER_RUN="+p.run)

			p.in(func() {
				began := time.Now()
				must.NoError(t, cmd.Run())
				p.seconds = append(p.seconds, time.Since(began).Seconds())
			})
		}
	}

	for _, p := range programs {
		fmt.Printf("%-22s %5.1f ms  %s\n", p.name, 1000*p.seconds.Median(), p.seconds.Over(programs[0].seconds).Text(2))
	}
}
