package census

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

var now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// censusOf builds a census from words. A word's first letter is the role: d, w or s. Its marks are * for a voter, - for
// away, > for leaving, ! for lost data, and ~ for a slow disk. A voter with ? is a learner, one with _ has no seat yet.
func censusOf(machines string) *Census {
	c := &Census{Seen: Seen{At: now, Present: map[string]Presence{}}}
	for i, word := range strings.Fields(machines) {
		has := func(mark string) bool { return strings.Contains(word, mark) }
		role := map[byte]cluster.Role{'d': cluster.Director, 'w': cluster.Witness, 's': cluster.Server}[word[0]]
		m := cluster.Machine{
			ID: word[:2], Name: word[:2], Roles: []cluster.Role{role}, Voter: has("*"),
			Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)}), 7420),
		}

		c.Roster.Machines = append(c.Roster.Machines, m)
		p := Presence{Leaving: has(">"), Certificate: now.AddDate(0, 0, 25)}
		if has("!") {
			p.LostSeat = uint64(i + 1)
		}
		if has("~") {
			p.Sync = time.Second
		}

		h := etcd.Health{Endpoint: m.EtcdAddress().String(), Err: errors.New("refused")}
		if !has("-") {
			c.Seen.Present[m.ID] = p
			h.Err = nil
		}

		if m.Voter && !has("_") {
			c.Members = append(c.Members, etcd.Member{ID: uint64(i + 1), Address: m.EtcdAddress(), Learner: has("?")})
			c.Health = append(c.Health, h)
		}
	}

	return c
}

// settle takes all steps, and returns the changes of etcd's voting members.
func settle(t *testing.T, c *Census) string {
	var changes []string
	for id := uint64(100); id < 150; id++ {
		step := c.Next()
		machine := slices.IndexFunc(c.Roster.Machines, func(m cluster.Machine) bool { return m.ID == step.Machine.ID })
		member := slices.IndexFunc(c.Members, func(m etcd.Member) bool { return m.ID == step.Member })
		switch step.Action {
		case Nothing, Wait:
			return strings.Join(changes, " ")
		case Appoint, Dismiss:
			c.Roster.Machines[machine].Voter = step.Action == Appoint
		case AddLearner:
			c.Members = append(c.Members, etcd.Member{ID: id, Address: step.Machine.EtcdAddress(), Learner: true})
		case Promote:
			c.Members[member].Learner = false
			changes = append(changes, "+"+step.Machine.ID)
		case Unseat:
			c.Members = slices.Delete(c.Members, member, member+1)
			changes = append(changes, "-"+step.Machine.ID)
		}
	}

	t.Fatalf("the voters never settle: %v", changes)
	return ""
}

func TestVoters(t *testing.T) {
	for _, row := range []struct {
		name, machines string
		asked          int
		want           string
	}{
		{"two machines have one voter", "d1* d2", 0, ""},
		{"three have three", "d1* s1 d2", 0, "+d2 +s1"},
		{"a witness, then the quickest disk", "d1* s1~ s2 w1", 0, "+w1 +s2"},
		{"a quicker disk takes no seat", "d1* d2* s1*~ s2", 0, ""},
		{"a director comes before a server goes", "d1* s1* s2* d2", 0, "+d2 -s2"},
		{"no server goes while a voter is away", "d1* d2*- s1* s2*", 0, ""},
		{"five if asked", "d1* d2* s1* s2 s3", 5, "+s2 +s3"},
		{"not four", "d1* d2* s1* s2", 5, ""},
		{"a voter that is away keeps its seat", "d1* d2* s1*- s2", 0, ""},
		{"a machine that is away gets none", "d1* s1 s2-", 0, ""},
		{"a leaving voter is replaced first", "d1* d2* s1*> s2", 0, "+s2 -s1"},
		{"the only voter hands over", "d1*> d2", 0, "+d2 -d1"},
		{"the last machine keeps its seat", "d1*>", 0, ""},
		{"down to one voter that runs", "d1*- d2* s1*>", 0, "-d1 -s1"},
		{"a learner that is away makes room", "d1* d2* s1*?- s2", 0, "-s1 +s2"},
		{"a learner that is not needed goes", "d1* s1*?", 0, "-s1"},
		{"so does a voter that never took its seat", "d1* d2* s1*_- s2", 0, "+s2"},
		{"a leaving voter does not wait for one that is away", "d1* d2*- s1* s2*>", 0, "-s2"},
		{"lost data", "d1* d2*! s1*", 0, "-d2 +d2"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := censusOf(row.machines)
			c.Roster.Voters = row.asked
			if got := settle(t, c); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

func TestStrayMemberIsRemoved(t *testing.T) {
	c := censusOf("d1* s1")
	c.Members = append(c.Members, etcd.Member{ID: 9, Address: c.Roster.Machines[1].EtcdAddress()})
	if got := settle(t, c); got != "-" {
		t.Errorf("got %q, want a member removed that the roster does not name as a voter", got)
	}
}

func TestReport(t *testing.T) {
	for _, row := range []struct {
		name, machines string
		change         func(*Census)
		level          status.Level
		want           []string
	}{
		{"all is well", "d1* d2* s1* s2", nil, status.OK, nil},
		{"two machines", "d1* s1", nil, status.Notice, []string{"Two machines need a third as witness"}},
		{"not settled", "d1* s1 s2", nil, status.Warning, []string{"The cluster's voters are changing"}},
		{"away", "d1* d2* s1*-", nil, status.Warning, []string{"s1 is away from the cluster"}},
		{"slow disk", "d1*~", nil, status.Notice, []string{"The voter d1 has a slow disk"}},
		{"a slow disk without a vote", "d1* d2* s1* s2~", nil, status.OK, nil},
		{"paused", "d1*", func(c *Census) { c.Roster.Paused = true }, status.Warning, []string{"The cluster is paused"}},
		{
			"an outside etcd is full", "d1*", func(c *Census) {
				c.Roster.Endpoints = []string{"192.0.2.9:2379"}
				c.Health[0].HasLeader = true
				c.Health[0].Alarms = []string{"NOSPACE"}
			},
			status.Warning,
			[]string{"Your etcd has raised an alarm"},
		},
		{
			"a closed port", "d1* d2* s1*", func(c *Census) { c.Health[2].Err = errors.New("refused") },
			status.Warning,
			[]string{"The voter s1 does not answer"},
		},
		{
			"no quorum", "d1* d2*- s1*-", func(c *Census) { c.Err = store.ErrUnavailable },
			status.Warning,
			[]string{"The cluster has no quorum", "The voter d2 does not answer", "The voter s1 does not answer"},
		},
		{
			"failures", "d1*", func(c *Census) { c.Seen.Present["d1"] = Presence{Failures: map[string]string{"back up": "full"}} },
			status.Warning,
			[]string{"d1 can't back up", "The cluster certificate of d1 is not renewed"},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := censusOf(row.machines)
			if row.change != nil {
				row.change(c)
			}

			s := c.Report(now)
			var got []string
			for _, p := range s.Problems {
				got = append(got, p.What)
			}

			if diff := cmp.Diff(row.want, got); diff != "" || s.Level != row.level {
				t.Errorf("level %s, want %s; problems (-want +got):\n%s", s.Level, row.level, diff)
			}
		})
	}
}

func TestOpensSeenOfVersion1(t *testing.T) {
	folder := t.TempDir()
	sample, err := os.ReadFile("testdata/seen-1.json")
	if err = errors.Join(err, os.WriteFile(filepath.Join(folder, seenFile), sample, 0o600)); err != nil {
		t.Fatal(err)
	}

	want := Seen{At: time.Date(2026, 12, 26, 15, 17, 6, 881915792, time.UTC), Present: map[string]Presence{
		"m-pcheks1k": {
			Lease: 1479648482803909800, Version: "0.3.0", Sync: 27532422,
			Certificate: time.Date(2027, 1, 25, 15, 16, 5, 0, time.UTC), Backup: time.Date(2026, 12, 26, 15, 16, 5, 885e6, time.UTC),
		},
	}}

	if diff := cmp.Diff(want, lastSeen(folder)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
