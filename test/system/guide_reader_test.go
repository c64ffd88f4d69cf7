package system

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/must"
)

var (
	labCommand = regexp.MustCompile(`drover lab (up|down|status|exec|curl|stop|start|break|mend)\b`)
	wraps      = regexp.MustCompile(`drover (checks|status)`) // on a terminal
	// repeatable commands are typed again until they print what the page says, as a reader would wait.
	repeatable = regexp.MustCompile(`drover (\w+ )?(status|checks|logs|plan|vrrp|sync|machines|failover|audit|explain|list|__complete)\b|` +
		`\bcurl |ipvsadm -[LS]|^ip (-br|neigh|route get)`)
	// touchesHost matches what would change the machine that runs the test: a lab's nodes share its files.
	touchesHost = regexp.MustCompile(`\b(systemctl|apt|apt-get|ssh|scp) |--boot|/etc/|/var/`)
)

// A reader follows a page, in a folder and a lab of its own.
type reader struct {
	t           *testing.T
	folder, lab string
	jobs        []*exec.Cmd // started with &
}

func newReader(t *testing.T) *reader {
	t.Helper()

	r := &reader{t: t, folder: t.TempDir(), lab: fmt.Sprint(labPrefix(), labsMade.Add(1))}
	t.Cleanup(func() {
		r.endJobs()
		if out, err := exec.Command(program, "lab", "down", "--name", r.lab).CombinedOutput(); err != nil {
			t.Errorf("lab down: %v, %s", err, out)
		}
	})

	return r
}

func (r *reader) hasLab() bool {
	_, err := lab.Open(r.lab)
	return err == nil
}

func (r *reader) cookie(node string) (cookie uint64) {
	l, err := lab.Open(r.lab)
	if err == nil {
		err = l.Do(node, func() (err error) {
			cookie, err = namespace.Cookie()
			return err
		})
	}

	must.NoError(r.t, err)
	return cookie
}

func (r *reader) save(name string, lines []string) {
	must.NoError(r.t, os.WriteFile(filepath.Join(r.folder, name), []byte(strings.Join(lines, "\n")+"\n"), 0o644))
}

// do types a command, and returns what the page should show below it.
func (r *reader) do(c typed) []string {
	switch {
	case touchesHost.MatchString(c.command):
		r.t.Fatalf("%v\nwould change this machine: mark its block with <!-- not typed: REASON -->", c)
	case strings.HasSuffix(c.command, " &"):
		r.startJob(c)
		return c.printed
	case c.command == "kill %1":
		r.endJobs()
		return c.printed
	case strings.Contains(c.command, "drover lab down"):
		r.endJobs()
	case strings.Contains(c.command, "drover lab up") && len(c.printed) == 0: // the tour shows the map
		c.anyOutput = true
	}

	return r.expect(c)
}

func (r *reader) expect(c typed) []string {
	deadline := time.Now().Add(limit)
	if *update {
		deadline = time.Now().Add(10 * time.Second)
	}

	for pause := 100 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		got, succeeded := r.typeOnce(c)
		diff := differs(c.printed, got, false)
		switch {
		case diff == "", c.anyOutput && succeeded, differs(c.printed, got, true) == "" && r.hadTimeouts():
			return c.printed
		case repeatable.MatchString(c.command) && time.Now().Before(deadline):
			time.Sleep(pause)
		case *update && !c.anyOutput:
			return got
		default:
			r.t.Fatalf("%v (-page +run):\n%s", c, diff)
		}
	}
}

// shell prepares a command in a process group of its own, which ends with ctx.
func (r *reader) shell(ctx context.Context, c typed) *exec.Cmd {
	line := strings.NewReplacer("/run/drover/", runFolder+"/", "bin/drover", "drover").Replace(c.command)
	if strings.Contains(line, "_*.sock") { // other tests have their sockets in the same folder
		line = strings.ReplaceAll(line, "_*.sock", fmt.Sprintf("_%d.sock", r.cookie(cmp.Or(c.node, lab.Director))))
	}
	if strings.HasSuffix(line, "datapath status") {
		line += " --all=false" // the reader has a terminal
	}

	line = wraps.ReplaceAllString(line, "$0 --wide=false") // likewise
	args := []string{"bash", "-c", labCommand.ReplaceAllString(line, "drover lab $1 --name "+r.lab)}
	if c.node != "" {
		args = append([]string{program, "lab", "exec", "--name", r.lab, c.node, "--"}, args...)
	}

	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = r.folder
	cmd.Env = append(os.Environ(), "LC_ALL=C", "no_proxy=*", "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))
	if strings.Contains(line, "drover proxy") { // its state outlives the lab
		cmd.Env = append(cmd.Env, "STATE_DIRECTORY="+r.folder)
	}

	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// typeOnce returns a command's output, followed by its exit status if that is not 0.
func (r *reader) typeOnce(c typed) (lines []string, succeeded bool) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*limit)
	defer cancel()

	cmd := r.shell(ctx, c)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		r.t.Fatalf("%v: %v", c, err)
	}

	for line := range strings.Lines(strings.NewReplacer(r.folder+"/", "", r.lab, "lab", runFolder, "/run/drover").Replace(string(out))) {
		lines = append(lines, strings.TrimRight(line, " \r\n"))
	}
	if err != nil {
		lines = append(lines, fmt.Sprint("exit ", cmd.ProcessState.ExitCode()))
	}

	return lines, err == nil
}

func (r *reader) startJob(c typed) {
	c.command = strings.TrimSuffix(c.command, " &")
	job := r.shell(context.Background(), c)
	job.Stdout = new(strings.Builder) // with a pipe, Wait also waits for the job's children
	if err := job.Start(); err != nil {
		r.t.Fatalf("%v: %v", c, err)
	}

	r.jobs = append(r.jobs, job)
}

func (r *reader) endJobs() {
	for _, job := range r.jobs {
		_ = syscall.Kill(-job.Process.Pid, syscall.SIGTERM) // it may have ended; its number is ours until Wait
		late := time.AfterFunc(limit, func() { _ = job.Cancel() })
		_ = job.Wait()
		late.Stop()
	}

	r.jobs = nil
}

// hadTimeouts reports whether the director has seen a check without an answer in time, as on a busy machine.
func (r *reader) hadTimeouts() bool {
	lines, _ := r.typeOnce(typed{node: lab.Director, command: "drover logs"})
	return slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, "no answer in") })
}
