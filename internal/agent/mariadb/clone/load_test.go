package clone

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/test/must"
)

func spoolWithTwoTables(t *testing.T) *spool {
	s := must.Get(newSpool(t.TempDir()))
	t.Cleanup(s.close)

	must.NoError(t, s.fill(func(w *spoolWriter) error { return w.beginPart(phaseRows, "an earlier attempt;") }))
	must.NoError(t, s.fill(func(w *spoolWriter) error {
		return errors.Join(
			w.beginPart(phaseFirst, "CREATE a;"),
			w.beginPart(phaseRows, "INSERT a;"),
			w.beginPart(phaseFirst, "CREATE b;"),
			w.beginPart(phaseRows, "INSERT b;"),
			w.beginPart(phaseLast, "TRIGGER;"),
		)
	}))

	return s
}

// An undo, also that of Drover 0.4.0, reads the file without knowing its parts.
func TestSpoolIsOneStream(t *testing.T) {
	s := spoolWithTwoTables(t)

	var got strings.Builder
	must.NoError(t, decompress(&got, io.NewSectionReader(s.file, 0, s.size())))

	if want := "CREATE a;INSERT a;CREATE b;INSERT b;TRIGGER;"; got.String() != want {
		t.Errorf("got %s, want %s", &got, want)
	}
}

func TestLoadParts(t *testing.T) {
	for failing, want := range map[string]string{
		"":                   `^CREATE a;CREATE b; (INSERT a; INSERT b;|INSERT b; INSERT a;) TRIGGER;$`,
		"CREATE a;CREATE b;": `^CREATE a;CREATE b;$`,
		"INSERT a;":          `^CREATE a;CREATE b;( INSERT .;)+$`,
	} {
		var mu sync.Mutex
		var sessions []string
		client := func(_ context.Context, in io.Reader, _ io.Writer, _ string, _ ...string) error {
			mu.Lock()
			defer mu.Unlock()

			text := string(must.Get(io.ReadAll(in)))
			sessions = append(sessions, text)
			if text == failing {
				return errors.New("the table is full")
			}
			return nil
		}

		c := Cloner{Local: &Server{Session: &session.Session{}, RunClient: client}}
		err := c.loadParts(t.Context(), spoolWithTwoTables(t))

		got := strings.Join(sessions, " ")
		if !regexp.MustCompile(want).MatchString(got) || (err != nil) != (failing != "") {
			t.Errorf("%q fails: got %s and %v, want %s", failing, got, err, want)
		}
	}
}
