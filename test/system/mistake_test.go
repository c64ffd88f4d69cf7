package system

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/mistake"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// A mistakeRow says what clients see of a mistake.
type mistakeRow struct {
	name string
	symptom
}

// mistakeLabs has a row for each mistake. The rows of one group share a lab, and run in order.
var mistakeLabs = [][]mistakeRow{{
	{"no-vip", visitorsSee("lost rs1 rs3")},
}, {
	{"server-answers-arp", visitorsSee("rs2")},
	{"vip-netmask", symptom{serverItself, "lost", "rs2"}},
	{"listen-address", visitorsSee("refused rs1 rs3")},
}, {
	{"server-port", visitorsSee("refused")},
	{"vip-nowhere", visitorsSee("lost")},
	{"no-mark-rule", visitorsSee("refused")},
	{"no-route-back", visitorsSee("lost rs1 rs3")},
}, {
	{"persistence", symptom{serversUsed, "one server", allServers}},
	{"check-url", visitorsSee("refused")},
	{"test-from-director", symptom{directorItself, allServers + ", on the director lost", allServers}},
}, {
	{"nat-ftp", symptom{ftpSession, "lists, by the VIP only logs in", "no FTP, by the VIP no FTP"}},
	{"nat-gateway", visitorsSee("lost rs1 rs3")},
}, {
	{"nat-masquerade", visitorsSee("lost")},
	{"nat-local-client", symptom{localClients, "lost, from afar " + allServers, allServers + ", from afar " + allServers}},
}, {
	{"dr-behind-router", visitorsSee("lost")},
	{"no-tunnel", visitorsSee("lost rs1 rs3")},
	{"icmp-filtered", symptom{uploads, allServers + ", upload lost", allServers + ", upload works"}},
}, {
	{"vrrp-blocked", mastersAre("[director1 director2]", allServers)},
	{"track-weight", symptom{priority, "[director1] lowered", "[director1]"}},
	{"vrrp-strict", symptom{pingVIP, allServers + ", no ping", allServers + ", ping error <nil>"}},
	{"router-id-differs", mastersAre("[director1 director2]", allServers)},
}, {
	{"wrong-interface", mastersAre("[]", "lost")},
	{"nopreempt-master", symptom{failBack, "moves back", "preemption is wanted"}},
	{"router-id-taken", mastersAre("[]", "lost")},
}}

func TestEveryMistakeHasARow(t *testing.T) {
	var want, got []string
	for _, m := range mistake.All() {
		want = append(want, m.Name)
	}

	for _, row := range slices.Concat(mistakeLabs...) {
		got = append(got, row.name)
	}

	check(t, "rows", slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)))
	check(t, "diagnoses", slices.Sorted(slices.Values(want)), slices.Sorted(maps.Keys(diagnoses)))
}

// TestMistakes makes each mistake, and checks its symptom and its diagnosis. It then mends the lab, which must be as it
// was.
func TestMistakes(t *testing.T) {
	t.Parallel()

	// The groups mostly wait, so they don't queue for the few slots of t.Parallel.
	var all sync.WaitGroup
	for i, rows := range mistakeLabs {
		all.Go(func() {
			t.Run("from "+rows[0].name, func(t *testing.T) {
				tier.Case(t, i == 0)

				m, _ := mistake.Find(rows[0].name)
				l := newClusterInTurn(t, m.Lab.Config()).Lab
				if i == 0 {
					(&cluster{l, t}).failToBreak()
				}

				for _, row := range rows {
					t.Run(row.name, func(t *testing.T) { (&cluster{l, t}).breakAndMend(row) })
				}
			})
		})
	}

	all.Wait()
}

// starting has a token for each lab of these tests that is loading its data paths. Many at once
// would starve other tests.
var starting = make(chan struct{}, 2)

func newClusterInTurn(t *testing.T, cfg lab.Config) *cluster {
	t.Helper()
	starting <- struct{}{}
	defer func() { <-starting }()
	return newCluster(t, cfg)
}

func TestSlowMistakes(t *testing.T) {
	tier.Slow(t)
	TestMistakes(t)
}

func (c *cluster) breakAndMend(row mistakeRow) {
	t := c.t
	c.await((*cluster).visitors, allServers)
	before := c.setup()

	m, _ := mistake.Find(row.name)
	if _, err := mistake.Break(t.Context(), c.Lab, m); err != nil {
		t.Fatal(err)
	}

	made := time.Now()
	if _, err := mistake.Break(t.Context(), c.Lab, m); !errors.Is(err, mistake.ErrBroken) {
		t.Errorf("a second mistake: %v, want ErrBroken", err)
	}

	t.Run("broken", func(t *testing.T) {
		c := &cluster{c.Lab, t}
		c.await(row.look, row.broken)
		c.diagnose(row, made)
	})

	if _, err := mistake.Mend(t.Context(), c.Lab); err != nil {
		t.Fatal(err)
	}

	c.await(row.look, row.mended)
	eventually(t, limit, func() string { return cmp.Diff(before, c.setup()) })
	c.awaitHealth()
}

// failToBreak checks that a mistake whose second step fails takes its first step back.
func (c *cluster) failToBreak() {
	file := c.DirectorFile(lab.Director)
	text, err := os.ReadFile(file)
	if err == nil { // the edit then misses its line
		err = os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "100 80 {", "100 80  {")), 0o644)
	}

	must.NoError(c.t, err)
	before := c.setup()

	m, _ := mistake.Find("no-mark-rule")
	if _, err := mistake.Break(c.t.Context(), c.Lab, m); err == nil || c.mistake() != "" {
		c.t.Fatalf("Break returns %v, and the lab has the mistake %q", err, c.mistake())
	}

	check(c.t, "after a failed Break", before, c.setup())
}

func (c *cluster) mistake() string { return mistake.Current(c.Lab) }

// setup returns all that a mistake may change, as sorted lines for each node.
func (c *cluster) setup() map[string][]string {
	const script = `ip -o -4 address; ip route; nft list ruleset; ss -Hltn "sport < :10000"; cd /proc/sys/net/ipv4/conf; grep . all/arp_* eth0/rp_filter`
	setup := map[string][]string{}
	for _, node := range c.Topology.Nodes {
		out, err := c.Exec(c.t.Context(), node, "sh", "-c", script)
		must.NoError(c.t, err)

		for line := range strings.Lines(string(out)) {
			words := strings.Fields(line)
			if len(words) > 3 && words[0] == "LISTEN" {
				words = words[3:] // without the queue's length
			}
			setup[node] = append(setup[node], strings.Join(words, " "))
		}

		slices.Sort(setup[node])
	}

	for _, node := range c.Topology.DirectorNodes() {
		text, err := os.ReadFile(c.DirectorFile(node))
		must.NoError(c.t, err)
		setup[node] = append(setup[node], string(text))
	}

	return setup
}
