package notify

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// shownFailure returns the error of the failed part that n adds to the status, or "".
func shownFailure(n *Notifier) string {
	var s status.Snapshot
	n.Status().(status.Section)(&s)
	if len(s.Parts) == 0 {
		return ""
	}

	return s.Parts[0].Error
}

func TestStatusShowsScriptsAndFIFOs(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	n, _ := newNotifier(&config.Config{Global: config.Global{NotifyFIFO: &config.FIFO{Path: folder + "/none/fifo"}}})
	defer n.Close(time.Second)

	if got := shownFailure(n); !strings.HasPrefix(got, "FIFO "+folder) {
		t.Errorf("a FIFO in a missing folder: %q", got)
	}

	n.Set(&config.Config{})
	if got := shownFailure(n); got != "" {
		t.Errorf("after a reload without it: %q", got)
	}

	n.Emit(event("DOWN", &config.RealServer{NotifyDown: &syntax.Script{Command: []string{folder + "/gone"}}}, nil))
	must.Eventually(t, "a missing script is shown", func() bool { return strings.HasPrefix(shownFailure(n), "script "+folder) })
	n.Set(&config.Config{Global: config.Global{NotifyFIFO: &config.FIFO{Path: folder + "/fifo", Script: &syntax.Script{Command: []string{"false"}}}}})
	must.Eventually(t, "a failed reader is shown", func() bool { return strings.Contains(shownFailure(n), "false has ended") })
}

func TestStatusShowsFailingHook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var repaired atomic.Bool
		server := &hookServer{refuse: func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			if repaired.Load() {
				return false
			}
			w.WriteHeader(http.StatusBadGateway)
			return true
		}}

		n := server.notifier(t, "generic")
		n.Emit(alert("down"))
		time.Sleep(failureGrace / 2)

		early := shownFailure(n)
		time.Sleep(failureGrace)
		late := shownFailure(n)
		repaired.Store(true)
		time.Sleep(2 * maxRetryDelay)
		if after := shownFailure(n); early != "" || !strings.Contains(late, "502") || after != "" {
			t.Errorf("shown early: %q, late: %q, after the repair: %q", early, late, after)
		}
	})
}

// TestReaderIgnoresSIGTERM: Close returns although a FIFO's script does not end when asked.
func TestReaderIgnoresSIGTERM(t *testing.T) {
	t.Parallel()

	fifo := filepath.Join(t.TempDir(), "fifo")
	deaf := &syntax.Script{Command: []string{"sh", "-c", `trap "" TERM; : >"$0.ready"; exec sleep 60`}, User: strconv.Itoa(os.Geteuid())}
	n, _ := newNotifier(&config.Config{Global: config.Global{NotifyFIFO: &config.FIFO{Path: fifo, Script: deaf}}})

	must.Eventually(t, "the script runs", func() bool {
		_, err := os.Stat(fifo + ".ready")
		return err == nil
	})

	var closed atomic.Bool
	go func() {
		n.Close(time.Millisecond)
		closed.Store(true)
	}()

	must.Eventually(t, "Close returns", closed.Load)
}

func TestEndlessSMTPReply(t *testing.T) {
	t.Parallel()

	ours, theirs := net.Pipe()
	defer ours.Close()

	go func() {
		defer theirs.Close()
		_, _ = io.WriteString(theirs, strings.Repeat("220-"+strings.Repeat("x", 1018)+"\r\n", 2*maxReplies/1024))
	}()

	if _, err := greet(ours, &config.Global{SMTPTimeout: time.Minute}); !errors.Is(err, errLongReplies) {
		t.Errorf("got %.200v, want %v", err, errLongReplies)
	}
}

func TestBrief(t *testing.T) {
	t.Parallel()
	got := brief(errors.New("500\n" + strings.Repeat("y", 1<<20))).Error()
	if len(got) > 2100 || !strings.HasPrefix(got, "500 y") {
		t.Errorf("got %d bytes: %.20q", len(got), got)
	}
}
