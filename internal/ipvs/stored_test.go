package ipvs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func (h *host) store(name, text string) {
	h.Helper()
	if err := os.WriteFile(filepath.Join(h.folder, name), []byte(text), 0o600); err != nil {
		h.Fatal(err)
	}
}

func TestJournalAfterAShortWrite(t *testing.T) {
	h := newHost(t)
	want := h.String()

	h.do(func(table *Table) error {
		err := errors.Join(table.Begin(), table.AddDestination(web, server(3, 1)))
		_, cut := table.tx.journal.WriteString(`{"key":{"Prot`) // as a full disk leaves it
		return errors.Join(err, cut, table.AddDestination(key(81), server(3, 1)))
	})

	if diff := cmp.Diff(want, h.String()); diff != "" {
		t.Errorf("without a commit (-want +got):\n%s", diff)
	}
}

func TestDamagedFilesChangeNothing(t *testing.T) {
	for _, text := range []string{"", "\x00\x00", "null", "{}", `{"key":{"Prot`, `{"of_a_later_version":1}`, `{"servers":{"a":null},"waiting":7}`} {
		h := newHost(t)
		h.store(journalFile, text)
		h.store(notesFile, text)
		h.do(func(t *Table) error { return t.EditDestination(web, server(1, 0)) })
		if got := strings.Join(h.log, ", "); got != "server 192.0.2.1:80=0" || Interrupted(h.folder) {
			t.Errorf("%q: changes: %s", text, got)
		}
	}
}

func (h *host) storeSample(name string) {
	h.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		h.Fatal(err)
	}
	h.store(name, string(text))
}

func TestSamplesOpen(t *testing.T) {
	h := newHost(t)
	want := h.String()
	h.do(replaceAll)
	h.storeSample(journalFile)
	h.storeSample(notesFile)

	h.do(func(table *Table) error {
		n := table.readNotes()
		drained := note{Drain: true, Persistent: true, LastWeight: 5}
		if n.Servers[web.Text()][server(2, 0).Addr] != drained || n.Overridden[leaveQuiescent] != "0" || n.Waiting[web.Text()] != web {
			t.Errorf("notes: %+v", n)
		}
		return nil
	})

	if diff := cmp.Diff(want, h.String()); diff != "" {
		t.Errorf("after the journal (-want +got):\n%s", diff)
	}
}
