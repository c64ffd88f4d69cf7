package main

import (
	"io"
	"log/slog"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/logging"
)

// logFlushTimeout is how long a stopping daemon waits for the reader of its log.
const logFlushTimeout = 2 * time.Second

// logOptions holds a daemon's flags for its log.
type logOptions struct {
	console bool // log text, even if stderr is not a terminal
	detail  bool // log at the level Debug
}

// openLog returns a daemon's logger: text on a terminal or with -l, and JSON otherwise. A reader that stalls or goes away
// neither blocks nor ends the daemon. Until closeLog is called, env.stderr goes through the same queue.
func openLog(env *environment, f logOptions) (logger *slog.Logger, closeLog func()) {
	// Go exits on SIGPIPE from stdout or stderr, and on the SIGHUP of a closed terminal. We catch these signals rather than
	// ignore them, because scripts would inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), unix.SIGPIPE, unix.SIGHUP)

	stderr := env.stderr
	file, isFile := stderr.(*os.File)
	format := logFormat(env, f, isFile && isTerminal(int(file.Fd())))
	queue := logging.NewQueue(stderr, func(lines int) {
		logger.Warn("some log lines were lost: the log's reader was gone or too slow", "lines", lines)
	})
	logger, env.stderr = slog.New(format(queue)), queue
	if isFile && logging.IsJournal(file, env.getenv("JOURNAL_STREAM")) {
		logger = slog.New(logging.NewJournalHandler(queue, format))
		stderr = &logging.JournalWriter{Out: stderr, Level: slog.LevelError} // for the error that main prints
	}
	return logger, func() {
		if env.stderr = stderr; !queue.Close(logFlushTimeout) {
			env.stderr = io.Discard // main must still exit
		}
	}
}

func logFormat(env *environment, f logOptions, terminal bool) func(io.Writer) slog.Handler {
	level := slog.LevelInfo
	if f.detail {
		level = slog.LevelDebug
	}
	color := newPrinterFor(env, env.stderr).color
	return func(w io.Writer) slog.Handler {
		if f.console || terminal {
			return &consoleHandler{printer: &printer{w: w, color: color}, level: level}
		}
		return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})
	}
}

func newPrinterFor(env *environment, w io.Writer) *printer {
	return newPrinter(&environment{stdout: w, getenv: env.getenv})
}
