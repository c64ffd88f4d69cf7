package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

// expire runs a round among some peers, and returns how many tombstones it has dropped.
func expire(all ...*peer) int {
	t := all[0].t
	tombstones, err := all[0].Records()
	must.NoError(t, err)

	for _, p := range all {
		tombstones = slices.DeleteFunc(tombstones, func(o Offer) bool { return o.Kind != disk.Gone || p.node(o.Path).Record != o.Record })
	}

	round := all[0].NextRound(tombstones)
	for _, p := range all {
		if p.Prepare(round) != nil {
			return 0
		}
	}

	for _, p := range all {
		must.NoError(t, p.Expire(round, tombstones))
	}

	return len(tombstones)
}

func (p *peer) catchUp(with *peer) error {
	list, err := with.Records()
	must.NoError(p.t, err)

	theirs := map[string]Offer{}
	for _, o := range list {
		theirs[o.Path] = o
	}

	return p.CatchUp(with.Expiry(), theirs)
}

func TestReturnAfterExpiry(t *testing.T) {
	for name, mishap := range map[string]string{
		"as it was": "true", "without its state": "rm -r state", "without its records": "rm state/index.db",
	} {
		t.Run(name, func(t *testing.T) {
			all := peers(t, 3)
			a, b, c := all[0], all[1], all[2]
			c.run("mkdir d e; for f in d/1 e/1 again edited stays; do echo -n old >$f; touch -d 2020-01-01 $f; done")
			converge(t, all...)
			a.run("rm -r d e again edited")
			equal(t, "dropped before b has them", 0, expire(a, b))
			converge(t, a, b)
			equal(t, "dropped", 6, expire(a, b))
			equal(t, "records", 2, len(b.all))
			a.run("echo -n new >again")
			c.away(func() {
				shell(t, c.home, mishap+"; cd site; echo -n new | tee e/2 edited; touch -d tomorrow e/2 edited")
			})
			wantError(t, c.Prepare(a.NextRound(nil)), "missed")
			wantError(t, a.Prepare(c.NextRound(nil)), "missed")
			wantError(t, c.Expire(a.NextRound(nil), nil), "missed")

			tree := converge(t, c, a, b)
			c.shell("test ! -e d -a ! -e e/1; cat ../work/trash/*-rescued/{d,e}/1")
			equal(t, "files", "new new new old", tree["again"]+" "+tree["e/2"]+" "+tree["edited"]+" "+tree["stays"])
		})
	}
}

func TestFutureDateOutdatesNoNewFile(t *testing.T) {
	all := peers(t, 2)
	a, b := all[0], all[1]
	a.run("touch stays; touch -d '+10 years' gone")
	converge(t, a, b)
	a.run("rm gone")
	converge(t, a, b)
	equal(t, "dropped", 1, expire(a, b))
	equal(t, "a version in the future", false, a.Expiry().Version > time.Now().Add(time.Hour*24).UnixNano())

	b.away(func() { shell(t, b.home, "rm -r state; touch -d tomorrow site/new") })
	converge(t, b, a)
	a.shell("test -e new")
}

func TestStoredFutureVersionIsCapped(t *testing.T) {
	stored := Expiry{Dropped: 1000, Version: 9e9}
	equal(t, "an old file", true, stored.outdates(Record{Found: true, Version: 1e9, Write: Write{"b", 1}}, Record{}))
	equal(t, "a new file", false, stored.outdates(Record{Found: true, Version: 2e9, Write: Write{"b", 1}}, Record{}))
}

// A new, empty server must not make a restored one give up the files that the site still has.
func TestPartialServerProvesNothing(t *testing.T) {
	all := peers(t, 3)
	a, empty, restored := all[0], all[1], all[2]
	a.run("touch -d 2020-01-01 stays; touch gone")
	converge(t, a, restored)
	restored.shell("cp -a . ../backup")
	a.run("rm gone")
	converge(t, a, restored)
	expire(a, restored)
	restored.away(func() { shell(t, restored.home, "mv site old; mv backup site") })
	must.NoError(t, empty.catchUp(a))
	must.NoError(t, empty.catchUp(restored))
	wantError(t, restored.catchUp(empty), "both servers were away")
	converge(t, a, empty)
	must.NoError(t, restored.catchUp(empty))
	restored.wantNames("stays")
}

func TestInheritedTrashDoesNotCount(t *testing.T) {
	a, b := pair(t, oneWay, "touch page stays")
	b.rules.TrashSize = 64 << 10

	b.away(func() {
		shell(t, b.home, `sed -i 's/,"trash_since":1//' state/state.json; bin=work/trash/$(date -u -d '1 minute ago' +%Y%m%dT%H%M%S.000000Z)
			mkdir -p $bin; head -c 99999 /dev/urandom >$bin/feed`)
	})

	a.run("rm page")
	a.sync(b)
	b.wantNames("stays")
	b.shell("cat ../work/trash/*/feed")
}
