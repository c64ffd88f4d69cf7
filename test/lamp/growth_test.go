//go:build lamp

package lamp

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

var growthTime = flag.Duration("growth-time", 2*time.Hour, "how long TestSoakGrowth runs; a director's history takes an hour to fill")

const (
	growthSamples = 120
	// warmUpSamples are taken while the bounded buffers fill, such as the history and the list of events.
	warmUpSamples = 66
	eventPause    = 2 * time.Second
)

// TestSoakGrowth keeps a deployed site busy, and fails if a process, a BPF map or a state folder grows after the warm-up.
// It needs a program that is built with the tag vitals.
func TestSoakGrowth(t *testing.T) {
	s := bareMachines(t, "growth", 3, debian.Bookworm, true)
	defer logsOnFailure(t, s)
	deploy(t, s, twoCommands("--app wordpress --https self-signed --domain blog.example.test", 3))

	for _, node := range lab.Servers {
		approachBounds(t, s, node)
	}

	visitors := startSteadyVisitors(t, s)
	console := openConsole(t, s, "rs2")
	events := &upkeep{t: t, site: s, random: rand.New(rand.NewPCG(*seed, 0)), done: map[string]int{}}
	meter := newMeter(t, s)

	began := time.Now()
	for n := 1; n <= growthSamples; n++ {
		for time.Since(began) < *growthTime*time.Duration(n)/growthSamples {
			events.next()
			time.Sleep(eventPause)
		}

		meter.sample(n)
	}

	t.Logf("events: %v", events.done)
	visitors.expectMostServed()
	console.expectMostServed()
	awaitSuccess(t, s, "rs1", "drover mariadb status --check")

	report, grown := judgeGrowth(meter.series, warmUpSamples)
	t.Log("\n" + report)
	for _, fault := range grown {
		t.Error(fault)
	}
}

// approachBounds lets the warm-up reach the bounds that a machine reaches only after days.
func approachBounds(t *testing.T, s lamp.Site, node string) {
	// By default, the trash may take a tenth of the disk.
	run(t, s, node, `sed -i '/^ *tree /a trash_size 1M' /etc/drover/drover.conf`)

	// The agent lists the backups in memory. Each switchover adds one, and only a full backup lets old ones expire.
	run(t, s, node, `sed -i '/^backup {/a full every 5min\nkeep_full 2' /etc/drover/drover.conf`)
	run(t, s, node, "systemctl reload drover-agent")

	// The proxy keeps its last 4,096 events. One command for all of them would time out.
	for range 16 {
		run(t, s, node, "seq 256 | xargs -P 2 -I {} drover proxy reload --name main >/dev/null")
	}
}

// upkeep makes the events of a site's life. None restarts a process of Drover's, which would hide its growth.
type upkeep struct {
	t      *testing.T
	site   lamp.Site
	random *rand.Rand
	done   map[string]int
}

var upkeepEvents = []struct {
	name string
	do   func(u *upkeep, server, director string)
}{
	{"reload of a director", (*upkeep).reloadDirector},
	{"reload of a proxy", func(u *upkeep, server, _ string) { run(u.t, u.site, server, "systemctl reload drover-proxy") }},
	{"reload of an agent", func(u *upkeep, server, _ string) { run(u.t, u.site, server, "systemctl reload drover-agent") }},
	{"failed server", (*upkeep).failServer},
	{"takeover", (*upkeep).takeOver},
	{"switchover", func(u *upkeep, server, _ string) { awaitSuccess(u.t, u.site, server, "drover mariadb switchover") }},
}

func (u *upkeep) next() {
	event := upkeepEvents[u.random.IntN(len(upkeepEvents))]
	event.do(u, lab.Servers[u.random.IntN(3)], lab.Servers[u.random.IntN(2)])
	u.done[event.name]++
}

// reloadDirector changes the checks' timeout, so that the director replaces them.
func (u *upkeep) reloadDirector(_, director string) {
	const script = `sed -Ei 's/connect_timeout [234]$/connect_timeout %d/' /etc/keepalived/keepalived.conf; drover reload`
	run(u.t, u.site, director, fmt.Sprintf(script, 2+u.random.IntN(3)))
}

func (u *upkeep) failServer(server, director string) {
	inPool := fmt.Sprintf("drover ipvsadm -Ln -t 192.0.2.100:443 | grep '%v:443 *Route *1 '", u.site.Topology.Addr(server, lab.V4))

	run(u.t, u.site, server, "systemctl stop apache2")
	awaitSuccess(u.t, u.site, director, "if "+inPool+"; then false; fi")

	run(u.t, u.site, server, "systemctl reset-failed apache2; systemctl start apache2")
	awaitSuccess(u.t, u.site, director, inPool)
}

// takeOver moves the VIPs to the other director.
func (u *upkeep) takeOver(_, _ string) {
	command, master := "drover failover site", "rs2"
	if u.done["takeover"]%2 == 1 {
		command, master = "drover failover site --back", "rs1"
	}

	awaitSuccess(u.t, u.site, "rs1", command)
	awaitSuccess(u.t, u.site, master, `drover vrrp --json | grep '"state": "MASTER"'`)
}
