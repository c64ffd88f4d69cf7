package replica

import (
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func (p *peer) records() map[string]Record {
	offers, err := p.Records()
	must.NoError(p.t, err)

	all := map[string]Record{}
	for _, o := range offers {
		all[o.Path] = o.Record
	}

	return all
}

func TestRestartKeepsRecordsAndFindsDrift(t *testing.T) {
	_, b := pair(t, oneWay, smallSite)
	want := b.records()
	b.inBubble(func(*testing.T) { b.run("echo local > x; mv x f") }) // by this clock, no stamp is too new to trust
	b.away(func() { b.rules.Exclude = []Pattern{"g"} })
	delete(want, "d/g")
	equal(t, "records", want, b.records())
	equal(t, "drift", []Difference{{Path: "f", What: "content"}}, b.Status().Examples)
}

func TestRestartWritesNoUnchangedRecord(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "mkdir d")
	a.inBubble(func(*testing.T) {}) // a scan that trusts all stamps
	a.away(func() { a.shell("chmod u+r d") })
	equal(t, "records to save", 0, len(a.unsaved))
}

func TestFailedSaveWarnsAndIsRepeated(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "echo 1 > f")
	must.NoError(t, a.db.Close())
	a.saveIndex()
	a.saveIndex()
	a.wantEvents("FAILED can't save the index")
	must.NoError(t, a.loadIndex())
	a.saveIndex()
	must.NoError(t, a.Scan())
	equal(t, "warnings", nil, a.Status().Warnings)
	a.away(func() { a.shell("rm f") })
	a.wantEvents("PAUSED 1 of 1")
}

func TestOpenRefuses(t *testing.T) {
	for _, row := range []struct{ name, script, work, want string }{
		{"a later format", `echo '{"version":2}' > state.json`, "work", "has version 2, and this Drover reads version 1"},
		{"a damaged state", "echo { > state.json", "work", "state.json: unexpected end"},
		{"a damaged index", "seq 9999 > index.db", "work", "remove it and the agent builds a new one"},
		{"a trash in the tree", "", "site/work", "is inside the tree"},
	} {
		t.Run(row.name, func(t *testing.T) {
			home := t.TempDir()
			shell(t, home, row.script)
			_, err := Open(t.Context(), Rules{Path: home + "/site", Work: home + "/" + row.work}, "web1", home, Hooks{})
			wantError(t, err, row.want)
		})
	}
}
