//go:build kernel61

package kernel

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/test/must"
)

// A rival is keepalived or Drover, with the real servers and files of the scenarios that it plays.
type rival struct {
	*director
	t         *testing.T
	folder    string
	listeners map[string]net.Listener // by address
	daemon    *exec.Cmd
	client    *api.Client // Drover's
	ended     chan struct{}
	loads     int // how many files it was given
	fifo      int
	callsRead int                         // bytes
	events    map[int]map[string][]string // by scenario and key
}

// scripts are the programs in a rival's folder. A process is slow to start, so they use a static
// shell and only its own commands.
var scripts = map[string]string{
	"call":  `echo "$*" >>"${0%/*}/calls"`,
	"exit":  `status=$2; [ ! -e "${0%/*}/$1" ] || read -r status <"${0%/*}/$1"; exit "$status"`,
	"round": `echo >>"${0%/*}/rounds$1"`,
}

// newRival prepares a daemon for so many scenarios. All ends with the test.
func newRival(t *testing.T, d *director, scenarios int) *rival {
	t.Helper()

	// Not t.TempDir: a repeated subtest's name has a "#", which would begin a comment in keepalived.conf.
	folder := must.Get(os.MkdirTemp("", "rival"))
	t.Cleanup(func() { must.NoError(t, os.RemoveAll(folder)) })

	r := &rival{director: d, t: t, folder: folder, listeners: map[string]net.Listener{}, events: map[int]map[string][]string{}}
	for name, text := range scripts {
		must.NoError(t, os.WriteFile(r.path(name), []byte("#!/bin/busybox sh\n"+text+"\n"), 0o755))
	}

	must.NoError(t, unix.Mkfifo(r.path("fifo"), 0o600))
	var err error
	r.fifo, err = unix.Open(r.path("fifo"), unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	must.NoError(t, err)
	t.Cleanup(func() {
		r.stop()
		for _, l := range r.listeners {
			l.Close()
		}
		unix.Close(r.fifo)
	})

	for n := range scenarios {
		for server := 1; server <= len(poolServers); server++ {
			r.serve(n, server, true)
			r.write(n, fmt.Sprint("F", server), "0")
		}
	}

	return r
}

func (r *rival) path(name string) string { return filepath.Join(r.folder, name) }

func (r *rival) isDrover() bool { return r.name == "drover" }

// serve has a real server of scenario n listen or not.
func (r *rival) serve(n, server int, up bool) {
	address := net.JoinHostPort(poolServers[server-1], strconv.Itoa(firstID+n))
	if l := r.listeners[address]; l != nil && !up {
		must.NoError(r.t, l.Close())
		delete(r.listeners, address)
	} else if l == nil && up {
		must.NoError(r.t, r.run(func() (err error) {
			l, err = net.Listen("tcp", address)
			return err
		}))
		r.listeners[address] = l
		go http.Serve(l, r) //nolint:errcheck // it ends with the listener
	}
}

// ServeHTTP answers with the status that the file of the path's name has, or else with 200.
func (r *rival) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	text, _ := os.ReadFile(r.path(request.URL.Path)) // there is none until a step writes it
	if status, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
		w.WriteHeader(status)
	}
	fmt.Fprintln(w, "page")
}

// write replaces a file of scenario n in one step.
func (r *rival) write(n int, name, value string) {
	path := r.path(fmt.Sprintf("%s-%d", name, firstID+n))
	must.NoError(r.t, errors.Join(os.WriteFile(r.path("new"), []byte(value+"\n"), 0o644), os.Rename(r.path("new"), path)))
}

// header begins each file. The check of its virtual server counts the daemon's rounds with this file.
const header = `global_defs {
  router_id scenarios
  script_user root
  notify_fifo ${DIR}/fifo
  vrrp_notify_priority_changes true
}
virtual_server 192.0.2.1 %d {
  delay_loop ${LOOP}
  warmup 0
  protocol TCP
  lvs_sched rr
  lvs_method NAT
  real_server 203.0.113.211 %[1]d {
    MISC_CHECK {
      misc_path "${DIR}/round %d"
      misc_timeout 60
    }
  }
}
`

// load starts or reloads the daemon with a file of all drafts.
func (r *rival) load(drafts []draft) {
	r.loads++
	loop := max(1, math.Round(float64(len(drafts)) / *checkRate)) // seconds
	text := expand(fmt.Sprintf(header, canaryID, r.loads), 0, r.folder, loop)
	for n, d := range drafts {
		text += expand(d.text(), n, r.folder, loop)
	}

	must.NoError(r.t, os.WriteFile(r.path("keepalived.conf"), []byte(text), 0o644))
	if r.running() {
		must.NoError(r.t, r.daemon.Process.Signal(unix.SIGHUP))
		return
	}

	cmd := exec.Command("keepalived", "-nlRG", "-f", r.path("keepalived.conf"), "-p", r.path("pid"), "-c", r.path("checkers"), "-r", r.path("vrrp"))
	if r.isDrover() {
		cmd = exec.Command(program, "director", "-l", "-f", r.path("keepalived.conf"))
	}

	log, err := os.OpenFile(r.path("log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	must.NoError(r.t, err)
	defer log.Close()

	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "TMPDIR="+r.folder, "STATE_DIRECTORY="+r.folder)
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	if r.daemon == nil {
		r.empty(r.t)
	}

	must.NoError(r.t, r.run(cmd.Start))

	// The real servers must answer, and the test must look, even while checks fill the machine.
	must.NoError(r.t, unix.Setpriority(unix.PRIO_PGRP, cmd.Process.Pid, 10))
	ended := make(chan struct{})
	r.daemon = cmd
	r.ended = ended
	r.client = nil

	go func() {
		_ = cmd.Wait() // the log says why it has ended
		close(ended)
	}()
}

func (r *rival) running() bool {
	select {
	case <-r.ended:
		return false
	default:
		return r.daemon != nil
	}
}

// stop has the daemon end cleanly. keepalived's parent would give its children only five seconds
// for that. If it is killed, they get the same SIGTERM from the kernel, and all the time that they
// need.
func (r *rival) stop() {
	signal := unix.SIGKILL
	if r.isDrover() {
		signal = unix.SIGTERM
	}
	if r.running() {
		_ = r.daemon.Process.Signal(signal) // it may have ended meanwhile
	}

	r.awaitEnd()
}

// kill ends all processes of the daemon at once, so that none cleans up. keepalived would not start
// while a pid file names one that nobody has reaped yet.
func (r *rival) kill() {
	must.NoError(r.t, unix.Kill(-r.daemon.Process.Pid, unix.SIGKILL))
	for _, name := range []string{"pid", "checkers", "vrrp"} {
		must.NoError(r.t, os.RemoveAll(r.path(name)))
	}
	r.awaitEnd()
}

// awaitEnd waits until the daemon has ended, with its children and the scripts that it has started.
func (r *rival) awaitEnd() {
	must.Eventually(r.t, r.name+" to end", func() bool {
		commands, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is well-formed
		return !r.running() && !slices.ContainsFunc(commands, func(path string) bool {
			text, _ := os.ReadFile(path) // the process may have ended
			return strings.Contains(string(text), r.folder+"/")
		})
	})
}

// rounds returns how often the daemon has run its checks with the last file.
func (r *rival) rounds() int {
	text, _ := os.ReadFile(r.path(fmt.Sprint("rounds", r.loads))) // there is none before the first round
	return bytes.Count(text, []byte("\n"))
}

// logged returns the last lines of the daemon's log that contain text.
func (r *rival) logged(text string) string {
	log, _ := os.ReadFile(r.path("log")) // there is none before the start
	var lines []string
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, text) {
			lines = append(lines, line)
		}
	}

	return r.name + " logged:\n" + indent(strings.Join(lines[max(0, len(lines)-12):], "")) + "\n"
}
