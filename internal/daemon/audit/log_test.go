package audit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func add(t *testing.T, l *Log, users ...string) {
	t.Helper()
	for _, name := range users {
		if _, err := l.Add(control.Change{Caller: control.Caller{Name: name}}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestChain(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		name    string
		damage  func(lines []string)
		restart bool
		want    string
	}{
		{"whole", func([]string) {}, true, ""},
		{"half a line after a crash", func(l []string) { l[3] = l[2][:30] }, true, ""},
		{"edited", func(l []string) { l[1] = strings.Replace(l[1], "bob", "eve", 1) }, true, ":2: this entry was changed"},
		{"no JSON", func(l []string) { l[2] = "x\n" }, true, ":3: this entry was changed"},
		{"one removed", func(l []string) { l[1] = "" }, true, ":2: the entry before this one is missing"},
		{"the first removed", func(l []string) { l[0] = "" }, true, ":1: the entry before this one is missing"},
		{"the last removed", func(l []string) { l[2] = "" }, false, ":3: the entry before this one is missing"},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := &Log{Path: filepath.Join(t.TempDir(), "new", "audit")}
			add(t, l, "alice", "bob", "carol")
			text, _ := os.ReadFile(l.Path)
			lines := strings.SplitAfter(string(text), "\n")
			row.damage(lines)
			must.NoError(t, os.WriteFile(l.Path, []byte(strings.Join(lines, "")), 0o600))
			if row.restart {
				l = &Log{Path: l.Path}
			}

			add(t, l, "dave")
			got, err := l.Read()
			if err != nil || strings.TrimPrefix(got.Broken, l.Path) != row.want || got.Entries[len(got.Entries)-1].Name != "dave" {
				t.Errorf("got %+v, %v; want %q", got, err, row.want)
			}
		})
	}
}

func TestBounded(t *testing.T) {
	t.Parallel()

	l := &Log{Path: filepath.Join(t.TempDir(), "audit"), Size: 1000}
	add(t, l, make([]string, 20)...)

	got, err := l.Read()
	if n := len(got.Entries); err != nil || got.Broken != "" || n < 4 || n > 8 || got.Entries[n-1].Seq != 20 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestNewerFormat(t *testing.T) {
	t.Parallel()
	l := &Log{Path: filepath.Join(t.TempDir(), "audit")}
	must.NoError(t, os.WriteFile(l.Path, []byte("{\"format\":2}\n"), 0o600))
	if _, err := l.Add(control.Change{}); err == nil {
		t.Error("it wrote into a newer file")
	}
}
