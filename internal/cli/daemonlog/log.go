// Package daemonlog opens a daemon's log on stderr, as JSON or as text for people.
package daemonlog

import (
	"io"
	"log/slog"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/logging"
)

// logFlushTimeout is how long a stopping daemon waits for the reader of its log.
const logFlushTimeout = 2 * time.Second

// Options holds a daemon's flags for its log.
type Options struct {
	Console bool // log text, even if stderr is not a terminal
	Detail  bool // log at the level Debug
}

// Open returns a daemon's logger: text on a terminal or with -l, and JSON otherwise. A reader that stalls or goes away
// neither blocks nor ends the daemon. Until closeLog is called, env.Stderr goes through the same queue.
func Open(env *ui.Env, f Options) (logger *slog.Logger, closeLog func()) {
	// Go exits on SIGPIPE from stdout or stderr, and on the SIGHUP of a closed terminal. We catch
	// these signals rather than ignore them, because scripts would inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), unix.SIGPIPE, unix.SIGHUP)

	stderr := env.Stderr
	format := logFormat(env, f, ui.IsTerminal(stderr))
	queue := logging.NewQueue(stderr, func(lines int) {
		logger.Warn("some log lines were lost: the log's reader was gone or too slow", "lines", lines)
	})
	logger = slog.New(format(queue))
	env.Stderr = queue

	stderrAfterClose := stderr
	file, isFile := stderr.(*os.File)
	if isFile && logging.IsJournal(file, env.Getenv("JOURNAL_STREAM")) {
		logger = slog.New(logging.NewJournalHandler(queue, format))
		// The journal needs a level for the error that cli.Run prints.
		stderrAfterClose = &logging.JournalWriter{Out: stderr, Level: slog.LevelError}
	}

	return logger, func() {
		env.Stderr = stderrAfterClose
		if !queue.Close(logFlushTimeout) {
			env.Stderr = io.Discard // main must still exit
		}
	}
}

func logFormat(env *ui.Env, f Options, terminal bool) func(io.Writer) slog.Handler {
	level := slog.LevelInfo
	if f.Detail {
		level = slog.LevelDebug
	}

	color := ui.NewPrinterFor(env, env.Stderr).Color
	return func(w io.Writer) slog.Handler {
		if f.Console || terminal {
			return &consoleHandler{printer: &ui.Printer{Out: w, Color: color}, level: level}
		}
		return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})
	}
}
