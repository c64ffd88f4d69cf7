package replica

import (
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// pausedPair returns two servers that had the files 1 to 6. web1 has deleted three, and has paused.
func pausedPair(t *testing.T, kind string) (a, b *peer) {
	a, b = pair(t, kind, "for i in {1..6}; do echo $i > $i; done")
	a.rules.FreeDeletes = 2
	a.run("rm 1 2 3")
	a.wantEvents("PAUSED 3 of 6 files were deleted on web1. The other servers still have 3 of them.")
	return a, b
}

func (p *peer) confirm(want Confirmed) {
	p.t.Helper()
	got, err := p.Confirm()
	must.NoError(p.t, err)
	equal(p.t, "confirmed", want, got)
}

func TestPauseLastsUntilConfirmed(t *testing.T) {
	a, b := pausedPair(t, oneWay)
	a.away(func() { a.shell("echo 1 > 1") }) // two deletions alone would pass
	a.sync(b)
	b.wantNames("1 2 3 4 5 6")
	a.confirm(Confirmed{Deleted: 2})
	a.run("rm 4 5") // the count begins again
	a.wantEvents("PAUSED", "RESUMED", "CONFIRMED")
	a.sync(b)
	b.wantNames("1 6")
	a.shell("rm 1 6")
	a.confirm(Confirmed{}) // the operator has not seen these
}

func TestHealEndsAPause(t *testing.T) {
	for _, kind := range []string{oneWay, shared} {
		a, b := pausedPair(t, kind)
		_, err := a.Heal()
		must.NoError(t, err)
		commit(t, b.offer(a, "1"))
		must.NoError(t, a.Scan()) // the other two must still wait
		b.sync(a)
		a.wantNames("1 2 3 4 5 6")
		a.run("rm 1")
		a.wantEvents("RESUMED")
	}
}

func TestEditBeatsAPausedDeletion(t *testing.T) {
	a, b := pausedPair(t, shared)
	b.run("echo new > 1")
	commit(t, b.offer(a, "1", "2"))
	a.wantNames("1 4 5 6")
}
