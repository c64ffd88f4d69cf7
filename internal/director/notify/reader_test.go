package notify

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestPipeScriptUser: a FIFO's reader runs as script_user unless it names its own user. It can open
// the FIFO, even one left by an earlier director.
func TestPipeScriptUser(t *testing.T) {
	t.Parallel()
	need.Root(t) // to run the reader as another user

	folder := t.TempDir()
	for _, at := range []string{folder, filepath.Dir(folder)} {
		must.NoError(t, os.Chmod(at, 0o777))
	}

	out := filepath.Join(folder, "out")
	path := filepath.Join(folder, "fifo")
	reader := &syntax.Script{Command: []string{"/bin/sh", "-c", `(id -un; head -1 "$1") > ` + out, "name"}}
	c := &config.Config{Global: config.Global{LVSNotifyFIFO: &config.FIFO{Path: path}}}
	first, _ := newNotifier(c)

	first.mu.Lock()
	first.pipes[path].created = false // as if the director had been killed
	first.mu.Unlock()

	first.Close(time.Minute)

	for _, user := range []string{"nobody", "daemon"} {
		c := &config.Config{Global: config.Global{ScriptUser: "nobody", LVSNotifyFIFO: &config.FIFO{Path: path, Script: reader}}}
		if user != "nobody" {
			reader.User = user
		}

		n, log := newNotifier(c)
		n.Emit(event("UP", nil, nil))

		must.Eventually(t, "the program reads as "+user, func() bool {
			text, _ := os.ReadFile(out)
			return string(text) == user+"\nRS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 UP\n"
		})

		n.Close(time.Minute)
		if log.text() != "" {
			t.Errorf("the log:\n%s", log.text())
		}

		for _, at := range []string{out, path} { // the next notifier creates its own
			if err := os.Remove(at); err != nil && !os.IsNotExist(err) {
				t.Fatal(err)
			}
		}
	}
}

// TestPipeScriptSecurity: with enable_script_security root runs no reader that others could change.
func TestPipeScriptSecurity(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	program := filepath.Join(folder, "program")
	out := filepath.Join(folder, "out")
	must.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\ntouch "+out+"\n"), 0o755))
	must.NoError(t, os.Chmod(program, 0o777))

	n, log := newNotifier(&config.Config{Global: config.Global{ScriptSecurity: true, ScriptUser: "root", LVSNotifyFIFO: &config.FIFO{
		Path: filepath.Join(folder, "fifo"), Script: &syntax.Script{Command: []string{program}},
	}}})
	defer n.Close(time.Minute)

	if !strings.Contains(log.text(), "users other than root could change it") {
		t.Errorf("the log:\n%s", log.text())
	}
}
