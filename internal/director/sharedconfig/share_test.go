package sharedconfig

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf16"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/test/must"
)

func TestSharingIsOptIn(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		a := addDirector(t, c, "lb1")
		b := addDirector(t, c, "lb2")
		a.shows("own own")
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))
		must.NoError(t, second(a.apply(alice, "wlc", "rr", 0)))
		want := strings.Replace(textOf("lb1"), "router_id lb1", "@lb1 router_id lb1\n    @lb2 router_id lb2", 1)
		tried, err := a.share(a.asRoot(), ShareRequest{DryRun: true})
		must.NoError(t, err)
		equal(t, strings.Replace(want, "SECRET", "***0.1***", 1), tried.Text)

		b.onReload.Store(new(func() error { return errors.New("the proxy says no") }))
		refusedWith(t, "rolled back on all directors: lb2: the proxy says no", second(a.share(a.asRoot(), ShareRequest{})))
		equal(t, []string{textOf("lb1"), textOf("lb2")}, []string{a.text(), b.text()})

		must.NoError(t, second(a.share(a.asRoot(), ShareRequest{})))
		equal(t, []string{want, want}, []string{a.text(), b.text()})
		b.shows("in_force in_force")

		must.NoError(t, second(b.unshare(b.asRoot(), ShareReason{})))
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))
		a.shows("own own")
		b.runs("rr")
	})
}

func TestADirectorThatJoinsLaterKeepsItsFileUntilItIsMerged(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		c := addDirector(t, a.cluster, "lb3")
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))
		c.shows("in_force in_force own left_out:lb3")
		equal(t, textOf("lb3"), c.text())
		refusedWith(t, "no lines for this director", second(c.take(c.asRoot(), ShareReason{})))
		c.write("k.conf", textOf("lb3")+"# not loaded\n")
		refusedWith(t, "lb3: its file was edited and not reloaded", second(b.share(b.asRoot(), ShareRequest{})))
		c.write("k.conf", textOf("lb3"))
		must.NoError(t, second(c.share(c.asRoot(), ShareRequest{})))
		if want := "@^lb3 lb_algo wlc\n"; !strings.Contains(a.text(), want) || a.text() != c.text() {
			t.Errorf("no %q in\n%s", want, a.text())
		}

		a.shows("in_force in_force in_force")
	})
}

func TestAReinstalledDirectorTakesItsPlace(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))
		b.stop()
		a.cluster.Remove(b.session)
		b = addDirector(t, a.cluster, "lb2")
		must.NoError(t, second(b.take(b.asRoot(), ShareReason{})))
		equal(t, a.text(), b.text())
		a.shows("in_force in_force")

		b.stop()
		b.name = "renamed"
		b.start()
		a.shows("in_force refused refused:lb2")
		refusedWith(t, "start it with -i lb2", second(a.apply(alice, "wlc", "lc", 0)))
	})
}

func TestAMergeThatChangesASettingIsRefused(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		a := addDirector(t, c, "lb1")
		b := addDirector(t, c, "lb2")
		must.NoError(t, second(b.apply(root, "router_id lb2", "router_id n${_RANDOM 1 2000000000}", 0)))
		refusedWith(t, "k.conf:3 would be read differently", second(a.share(a.asRoot(), ShareRequest{})))
		equal(t, textOf("lb1"), a.text())
	})
}

func TestAnEditByHandIsNeverOverwritten(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		edit := strings.Replace(b.text(), "rr", "sh", 1)
		b.write("k.conf", edit)
		a.shows("in_force edited edited:lb2")
		for _, d := range []*director{a, b} {
			refusedWith(t, "lb2: its file was edited by hand", second(d.apply(root, "TCP", "UDP", 0)))
		}
		a.onReload.Store(new(func() error { return errors.New("no") }))
		refusedWith(t, "rolled back", second(b.share(b.asRoot(), ShareRequest{})))
		equal(t, edit, b.text())
		must.NoError(t, second(b.share(b.asRoot(), ShareRequest{})))
		a.runs("sh")
		b.runs("sh")

		b.stop()
		must.NoError(t, second(a.apply(alice, "algo sh", "algo wlc", 0)))
		b.write("k.conf", strings.Replace(edit, "algo sh", "algo lc", 1))
		b.start()
		b.shows("in_force edited edited:lb2")
		b.runs("lc")
		must.NoError(t, second(b.take(b.asRoot(), ShareReason{})))
		b.runs("wlc")

		b.write("k.conf", edit) // the text of an earlier revision
		b.shows("in_force edited edited:lb2")
	})
}

func TestAVoterReadsNoSecretAndCannotAnswerForADirector(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		web := a.cluster.Add("web", cluster.Server)
		ctx := t.Context()
		refusedWith(t, cluster.ErrNotReader.Error(), second(web.Read(ctx, documentName)))
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))

		key := reportPrefix + b.session.Self().ID
		old, err := web.Store().Get(ctx, key)
		must.NoError(t, err)

		_, data, err := web.Verify(key, old.Data)
		must.NoError(t, err)
		if bytes.Contains(data, []byte(inForce)) {
			t.Errorf("the report is readable: %s", data)
		}

		put := func(data []byte) {
			must.NoError(t, second(web.Store().Commit(ctx, store.Txn{Put: map[string][]byte{key: data}})))
		}

		b.write("k.conf", b.text()+"# by hand\n")
		pass(2 * time.Second)
		b.kill()
		put(old.Data)
		a.shows("in_force edited edited:lb2")
		refusedWith(t, "lb2 does not answer", second(a.apply(alice, "wlc", "lc", 0)))
		put(web.Sign(key, data))
		a.shows("in_force away away:lb2")
	})
}

func TestStoredFormatsOpen(t *testing.T) {
	t.Parallel()

	p, err := loadProgress("testdata")
	must.NoError(t, err)
	equal(t, progress{Format: 1, Now: mark{"B", 3, digest("new\n")}, Before: mark{"A", 1, digest("old\n")}, BeforeText: []byte("old\n"), Stage: trial, Audited: 3}, p)

	data, err := os.ReadFile("testdata/record-1.json.gz")
	must.NoError(t, err)
	r, err := parseRecord(data)
	must.NoError(t, err)
	equal(t, []any{"new\n", "alice", true, true, "old\n", 3},
		[]any{string(r.Current.Text), r.Current.By.Name, r.Current.has("m-1"), r.unconfirmed(), string(r.Previous.Text), r.logged()})
}

func TestFilesAreMergedAsEditorsLeaveThem(t *testing.T) {
	t.Parallel()

	windows := "\ufeff" + strings.ReplaceAll(textOf("lb2"), "\n", "\r\n")
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
	must.NoError(t, err)

	for _, row := range []struct{ text, refusal string }{
		{windows, ""},
		{string(wide), ""},
		{"# \xb1\xb8\xd3\xc3\n" + textOf("lb2"), "lb2 has another encoding"}, // GBK
	} {
		synctest.Test(t, func(t *testing.T) {
			c := clustertest.New(t)
			a := addDirector(t, c, "lb1")
			b := addDirector(t, c, "lb2")
			b.stop()
			b.write("k.conf", row.text)
			b.start()
			a.shows("own own")

			_, err := a.share(a.asRoot(), ShareRequest{})
			if row.refusal != "" {
				refusedWith(t, row.refusal, err)
			} else {
				must.NoError(t, err)
				equal(t, strings.Replace(textOf("lb1"), "router_id lb1", "@lb1 router_id lb1\n    @lb2 router_id lb2", 1), b.text())
			}
		})
	}
}
