package replica

import (
	"errors"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestMeet(t *testing.T) {
	b := newPeer(t, oneWay, "web2", "")
	must.NoError(t, b.Meet(origin))
	b.away(func() { b.rules.Origin = "web2" })
	equal(t, "claim after an edit of the configuration", origin.Claim, b.Status().Claim)
	b.wantEvents()

	newer := Claim{Epoch: 2, Origin: "web3"}
	must.NoError(t, b.Meet(Sender{"web3", newer}))
	must.NoError(t, b.Meet(origin))
	wantError(t, b.Meet(Sender{"web1", Claim{Epoch: 2, Origin: "web1"}}), "two origins in epoch 2")
	equal(t, "claim", newer, b.Status().Claim)
	b.wantEvents("ORIGIN the origin is now web3, in epoch 2")
}

func TestHandOver(t *testing.T) {
	for _, row := range []struct {
		name, kind   string
		seen, unseen string // changes after the comparison
		want         error
	}{
		{"no change", oneWay, "", "", nil},
		{"an edit", oneWay, "echo > f", "", ErrBusy},
		{"an edit at the last moment", oneWay, "", "echo > f", ErrBusy},
		{"edits in a merging tree", merging, "echo > f", "echo > g", nil},
		{"a deletion in a merging tree", merging, "", "rm f", ErrBusy},
	} {
		t.Run(row.name, func(t *testing.T) {
			a := newPeer(t, row.kind, "web1", "echo 1 > f")
			compared := a.Generation()
			want := origin.Claim

			a.run(row.seen)
			a.shell(row.unseen)
			if err := a.HandOver("web2", compared); !errors.Is(err, row.want) {
				t.Fatalf("got %v, want %v", err, row.want)
			} else if err == nil {
				want = Claim{Epoch: 2, Origin: "web2"}
			}

			equal(t, "claim", want, a.Status().Claim)
		})
	}
}

func TestReceiverRefusesTheCommandsOfAnOrigin(t *testing.T) {
	b := newPeer(t, oneWay, "web2", "echo 1 > f")
	_, err := b.Confirm()
	for _, err := range []error{err, b.Drop("f"), b.HandOver("web3", 0)} {
		wantError(t, err, "web2 is not the origin of site: run this on web1")
	}
}

func TestSeizeSendsLocalChanges(t *testing.T) {
	a, b := pair(t, oneWay, "echo 1 | tee f g")
	b.run("echo 2 > n; rm f")
	must.NoError(t, b.Seize())
	must.NoError(t, a.Meet(b.sender()))
	a.sync(b) // web2 no longer asks for f
	b.sync(a)
	a.wantNames("g n")
	wantTrash(t, a.Replica, "deleted f")
}

func TestNewOriginSendsAllBeforeChangesAreUndone(t *testing.T) {
	_, b := pair(t, oneWay, "")
	must.NoError(t, b.Meet(Sender{"web3", Claim{Epoch: 2, Origin: "web3"}}))
	b.run("echo 1 > f")
	b.wantEvents("ORIGIN")
}

func TestPauseOutlivesAMoveIfTheServerStillDeletes(t *testing.T) {
	for _, row := range []struct {
		name, kind, next string
		want             bool
	}{
		{"a receiver now", oneWay, "web2", false},
		{"the origin again", oneWay, "web1", true},
		{"a shared tree", shared, "web2", true},
	} {
		a, _ := pausedPair(t, row.kind)
		must.NoError(t, a.Meet(Sender{"web2", Claim{Epoch: 2, Origin: row.next}}))
		equal(t, row.name, row.want, a.state.Paused)
	}
}
