package replica

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// A model knows which contents the users have written and not removed. Each content is written once.
type model struct {
	*rand.Rand
	t      *testing.T
	peers  []*peer
	writes int
	wanted map[string]bool
}

func (m *model) name() string {
	parts := make([]string, 1+m.IntN(3))
	for i := range parts {
		parts[i] = string(rune('a' + m.IntN(2)))
	}
	return filepath.Join(parts...)
}

// change does what an application might. The system refuses some of it, such as a file below a file.
func (m *model) change(p *peer) {
	before := contents(m.t, p.rules.Path)
	at := filepath.Join(p.rules.Path, m.name())
	switch m.IntN(7) {
	case 6:
		_ = os.Chmod(at, 0o700|os.FileMode(m.IntN(0o100)))

	case 0:
		_ = os.RemoveAll(at)

	case 1:
		_ = os.Rename(at, filepath.Join(p.rules.Path, m.name()))

	default:
		m.writes++
		content := fmt.Sprint("write ", m.writes)
		if os.MkdirAll(filepath.Dir(at), 0o755) == nil && os.WriteFile(at, []byte(content), 0o644) == nil {
			m.wanted[content] = true
			when := time.Unix(1e9+int64(m.writes+m.IntN(20)), 0) // the clocks differ
			must.NoError(m.t, os.Chtimes(at, when, when))
		}
	}

	after := slices.Collect(maps.Values(contents(m.t, p.rules.Path)))
	for _, content := range before {
		if !slices.Contains(after, content) {
			delete(m.wanted, content)
		}
	}
}

// kept returns the contents in the tree, and those in a trash that does not drop them early.
func (m *model) kept(tree map[string]string) []string {
	all := slices.Collect(maps.Values(tree))
	for _, p := range m.peers {
		for name, content := range contents(m.t, p.trashFolder()) {
			if !strings.Contains(name, string(Overwritten)) {
				all = append(all, content)
			}
		}
	}

	return all
}

func (m *model) check() map[string]string {
	tree := converge(m.t, m.peers...)
	kept := m.kept(tree)
	for content := range m.wanted {
		if !slices.Contains(kept, content) {
			m.t.Fatalf("%q is lost", content)
		}
	}

	return tree
}

// partitions changes files on all servers, while a changing set of links carries parts of the changes.
func (m *model) partitions(peers []*peer, steps int) {
	cut := 0
	for range steps {
		i, j := m.IntN(len(peers)), m.IntN(len(peers))
		p := peers[i]
		switch m.IntN(12) {
		case 0:
			cut = m.IntN(len(peers) + 1)
		case 1:
			p.away(func() { m.change(p) })
		case 11:
			expire(m.peers...)
		case 2, 3, 4, 5, 6:
			m.change(p)
			must.NoError(m.t, p.Scan())
		default:
			if i != j && i != cut && j != cut {
				p.send(peers[j], 1+m.IntN(12))
			}
		}
	}
}

// absence has one server miss many changes and return after a mishap. It must change nothing on the others.
func (m *model) absence() {
	m.Shuffle(len(m.peers), func(i, j int) { m.peers[i], m.peers[j] = m.peers[j], m.peers[i] })
	p := m.peers[0]

	others := m.peers[1:]
	for _, o := range others {
		o.now = func() time.Time { return time.Now().AddDate(0, 0, 60) }
	}

	m.partitions(others, 20)
	want := converge(m.t, others...)

	for _, o := range others {
		o.age()
	}

	if m.IntN(3) > 0 { // it was removed from the configuration
		expire(others...)
	}

	mishaps := []string{
		"true", "rm -r state", "rm state/index.db", "rm -r site", "find site -mindepth 1 -delete", "rm -r site state",
		"cp -a site copy; rm -rf copy/a site; mv copy site",
	}

	mishap := mishaps[m.IntN(len(mishaps))]
	p.away(func() { shell(m.t, p.home, mishap) })

	got := converge(m.t, m.peers...)
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Fatalf("%s returned after %q, and the tree changed (-want +got):\n%s", p.name, mishap, diff)
	}
}

func runModel(t *testing.T, first, seeds uint64) {
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			m := &model{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, peers: peers(t, 3), wanted: map[string]bool{}}
			for range 2 {
				m.partitions(m.peers, 60)
				m.check()
				m.absence()
				m.check()
			}
		})
	}
}

func TestSharedModel(t *testing.T) { runModel(t, 0, 1) }

func TestSlowSharedModel(t *testing.T) {
	tier.Slow(t)
	runModel(t, 1, 42)
}
