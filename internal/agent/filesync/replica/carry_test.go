package replica

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

// sortOffers puts deletions first, with files before their folder.
func sortOffers(offers []Offer) {
	slices.SortFunc(offers, func(a, b Offer) int {
		if a.Kind == disk.Gone && b.Kind == disk.Gone {
			return ComparePaths(b.Path, a.Path)
		} else if a.Kind == disk.Gone || b.Kind == disk.Gone {
			return int(a.Kind) - int(b.Kind)
		}
		return ComparePaths(a.Path, b.Path)
	})
}

// transfer begins a delivery, and copies the files that it needs.
func (p *peer) transfer(to *peer, offers []Offer) *Delivery {
	d, err := to.Expect(p.sender(), offers)
	must.NoError(p.t, err)

	for _, name := range d.Needs {
		content, err := os.ReadFile(filepath.Join(p.rules.Path, name))
		must.NoError(p.t, err)
		must.NoError(p.t, os.MkdirAll(filepath.Dir(filepath.Join(d.Folder, name)), 0o700))
		must.NoError(p.t, os.WriteFile(filepath.Join(d.Folder, name), content, 0o600))
	}

	return d
}

// offer begins a delivery of some paths.
func (p *peer) offer(to *peer, paths ...string) *Delivery {
	offers, err := p.Offers(func() []string { return paths })
	must.NoError(p.t, err)
	sortOffers(offers)
	return p.transfer(to, offers)
}

// sync delivers the queue, and then the paths that the receiver wants. It returns the queue's files
// whose content was sent.
func (p *peer) sync(to *peer, want ...Failure) string {
	p.t.Helper()

	d := p.offer(to, p.queue...)
	p.queue = nil
	commit(p.t, d, want...)

	wanted, err := to.Wanted(p.sender())
	must.NoError(p.t, err)
	if len(wanted) > 0 {
		commit(p.t, p.offer(to, wanted...))
	}

	must.NoError(p.t, to.Scan())
	return strings.Join(d.Needs, " ")
}

// send offers the records that differ, in a sender's order. It stops after most offers, and returns how many differed.
func (p *peer) send(to *peer, most int) int {
	must.NoError(p.t, p.catchUp(to))
	ours, err := p.Records()
	must.NoError(p.t, err)

	theirs, err := to.Records()
	must.NoError(p.t, err)
	offers := slices.DeleteFunc(ours, func(o Offer) bool {
		return slices.ContainsFunc(theirs, func(t Offer) bool { return t.Path == o.Path && t.Record == o.Record })
	})
	sortOffers(offers)

	d := p.transfer(to, offers[:min(most, len(offers))])
	_, err = d.Commit(nil) // a name that fails is offered again
	must.NoError(p.t, err)
	dropStamps(to.Replica)
	to.Tidy(p.name)
	must.NoError(p.t, to.Scan())

	return len(offers)
}

// converge lets the peers talk until their records are equal, and returns their files.
func converge(t *testing.T, all ...*peer) map[string]string {
	t.Helper()

	for round, differ := 0, 1; differ > 0; round++ {
		differ = 0
		if round == 10 {
			t.Fatal("the records keep changing")
		}

		for _, from := range all {
			for _, to := range all {
				if from != to {
					differ += from.send(to, 1000)
				}
			}
		}
	}

	want := contents(t, all[0].rules.Path)
	for _, p := range all[1:] {
		if diff := cmp.Diff(want, contents(t, p.rules.Path)); diff != "" {
			t.Fatalf("%s differs (-%s +%[1]s):\n%[3]s", p.name, all[0].name, diff)
		}
	}

	return want
}
