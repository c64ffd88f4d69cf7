package daemonlog

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/slogtest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/logging"
	"github.com/drover-lvs/drover/test/must"
)

var logLine = regexp.MustCompile(`^<(\d)>(\d{4}-\S+ \S+ )?(.*?)((?: \S+=\S+)*)\n$`)

// TestTextLog runs slog's own tests for handlers on the lines that the journal gets.
func TestTextLog(t *testing.T) {
	t.Parallel()

	var out strings.Builder
	slogtest.Run(t, func(*testing.T) slog.Handler {
		out.Reset()
		return logging.NewJournalHandler(&out, func(w io.Writer) slog.Handler { return &consoleHandler{printer: &ui.Printer{Out: w}} })
	}, func(t *testing.T) map[string]any {
		match := logLine.FindStringSubmatch(out.String())
		if match == nil {
			t.Fatalf("not a log line: %q", out.String())
		}

		record := map[string]any{slog.LevelKey: match[1], slog.MessageKey: match[3]}
		if match[2] != "" {
			record[slog.TimeKey] = match[2]
		}

		for pair := range strings.FieldsSeq(match[4]) {
			key, value, _ := strings.Cut(pair, "=")
			group := record
			path := strings.Split(key, ".")
			for _, name := range path[:len(path)-1] {
				if group[name] == nil {
					group[name] = map[string]any{}
				}
				group = group[name].(map[string]any)
			}

			group[path[len(path)-1]] = value
		}

		return record
	})
}

// TestJournalLevels: every line carries its level, but only if stderr really is the journal.
func TestJournalLevels(t *testing.T) {
	t.Parallel()

	const marked = "<7>a\n<6>b\n<4>c part=files\n<3>d: one\n<3>two\n<3>drover: the end\n"
	for _, journal := range []bool{true, false} {
		file, err := os.Create(filepath.Join(t.TempDir(), "log"))
		must.NoError(t, err)
		defer file.Close()

		var stat syscall.Stat_t
		must.NoError(t, syscall.Stat(file.Name(), &stat))

		want := marked
		variables := map[string]string{"JOURNAL_STREAM": fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)}
		if !journal {
			want = regexp.MustCompile(`<\d>`).ReplaceAllString(marked, "")
			variables["JOURNAL_STREAM"] = "8:1"
		}

		env := &ui.Env{Stderr: file, Getenv: func(name string) string { return variables[name] }}
		logger, closeLog := Open(env, Options{Console: true, Detail: true})
		logger.Debug("a")
		logger.Info("b")
		logger.With("part", "files").Warn("c")
		logger.Error("d", "error", "one\ntwo")
		closeLog()
		fmt.Fprintln(env.Stderr, "drover: the end")

		text, err := os.ReadFile(file.Name())
		got := regexp.MustCompile(`\d{4}-\S+ \S+ `).ReplaceAllString(string(text), "")
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("journal %t: %v (-want +got):\n%s", journal, err, diff)
		}
	}
}

// TestLogReaderGone: a daemon outlives the reader of its stderr and a hangup, and its scripts still get both signals.
func TestLogReaderGone(t *testing.T) {
	t.Parallel()

	if os.Getenv("DROVER_TEST_DAEMON") != "" {
		logger, closeLog := Open(ui.SystemEnv(), Options{})
		logger.Info("nobody reads this")
		_ = syscall.Kill(os.Getpid(), syscall.SIGHUP)
		closeLog()

		for _, name := range []string{"PIPE", "HUP"} {
			fmt.Println(exec.Command("/bin/sh", "-c", "kill -"+name+" $$").Run())
		}

		return
	}

	r, w, err := os.Pipe()
	must.NoError(t, err)
	defer w.Close()

	r.Close()
	daemon := exec.Command("/bin/sh", "-c", `trap "" PIPE HUP; exec "$0" -test.run '^TestLogReaderGone$'`, os.Args[0])
	daemon.Env = append(os.Environ(), "DROVER_TEST_DAEMON=1")
	daemon.Stderr = w
	if out, err := daemon.Output(); err != nil || !strings.HasPrefix(string(out), "signal: broken pipe\nsignal: hangup\n") {
		t.Errorf("the daemon printed %q and ended with %v", out, err)
	}
}

func TestClientsTextStaysOnItsLine(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	slog.New(&consoleHandler{printer: &ui.Printer{Out: &out}}).Warn("failed", "path", "/a\nb\x1b")
	if want := `failed path="/a\nb\x1b"` + "\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q, want %q at its end", out.String(), want)
	}
}
