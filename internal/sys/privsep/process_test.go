package privsep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

const (
	describe  Method[None, string] = "describe"
	block     Method[None, None]   = "block"
	cancelled Method[None, None]   = "cancelled"
)

var testWorker = Worker[string]{Name: "test-worker", SetUp: func(word string, h Handlers) error {
	if word == "" {
		return fmt.Errorf("expected a word: %w", unix.EINVAL)
	}

	describe.Handle(h, func(_ context.Context, _ None, files []*os.File) (string, error) {
		return fmt.Sprintln(word, len(files), os.Getenv("SECRET")+os.Getenv("GOGC"), must.Get(unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0))), nil
	})
	ended := make(chan None)
	block.Handle(h, func(ctx context.Context, _ None, _ []*os.File) (None, error) {
		<-ctx.Done()
		close(ended)
		return None{}, nil
	})

	cancelled.Handle(h, func(context.Context, None, []*os.File) (None, error) { return <-ended, nil })
	return nil
}}

func TestMain(m *testing.M) {
	Main(testWorker, testHelper)
	os.Exit(m.Run())
}

func second[T any](_ T, err error) error { return err }

func contains(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("got %v, want %q in it", got, part)
		}
	}
}

func threadsHave(t *testing.T, p *Process, lines ...string) {
	t.Helper()
	for _, file := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", p.PID()))) {
		contains(t, strings.Join(strings.Fields(string(must.Get(os.ReadFile(file)))), " "), lines...)
	}
}

const noCapabilities = "CapInh: 0000000000000000 CapPrm: 0000000000000000 CapEff: 0000000000000000"

func TestWorkerHasNoPrivileges(t *testing.T) {
	need.Root(t)
	t.Setenv("SECRET", "secret")
	t.Setenv("GOGC", "99")

	p := must.Get(testWorker.Start("hello", time.Minute))
	defer p.Close()

	user, err := LookupUser(workerUser)
	if err != nil {
		user = Nobody
	}

	threadsHave(t, p, fmt.Sprintf("Uid: %d %[1]d %[1]d %[1]d Gid: %d %[2]d %[2]d %[2]d", user.UID, user.GID), "Groups: NS", noCapabilities, "NoNewPrivs: 1")
	contains(t, string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/comm", p.PID())))), "test-worker")
	contains(t, must.Get(describe.Call(t.Context(), p, None{})), "hello 0 99 0")
}

func TestWorkerInNamespaceWithOneUser(t *testing.T) {
	need.Root(t)
	var log strings.Builder
	p := must.Get(start(t.Context(), testWorker.Name, &workerSettings[string]{"hello", time.Minute}, func(cmd *exec.Cmd) {
		root := []syscall.SysProcIDMap{{Size: 1}}
		cmd.Stderr = &log
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWUSER, UidMappings: root, GidMappings: root}
	}))

	want := "keeps its capabilities"
	if _, _, withCgo := syscall.AllThreadsSyscall(unix.SYS_GETPID, 0, 0, 0); withCgo == 0 {
		want = "keeps user ID 0"
		threadsHave(t, p, noCapabilities, "NoNewPrivs: 1")
	}

	p.Close()
	contains(t, &log, want)
}

func TestCalls(t *testing.T) {
	if _, err := testWorker.Start("", time.Minute); !errors.Is(err, unix.EINVAL) {
		t.Errorf("refused settings: got %v", err)
	}

	p := must.Get(testWorker.Start("hello", time.Minute))
	contains(t, p.cmd.Process.Signal(unix.SIGTERM), "<nil>")
	file := must.Get(os.Open(os.DevNull))
	contains(t, must.Get(describe.Call(t.Context(), p, None{}, slices.Repeat([]*os.File{file}, 300)...)), "hello 300")
	file.Close()
	contains(t, second(describe.Call(t.Context(), p, None{}, file)), "too many open files")
	contains(t, second(Method[None, None]("start").Call(t.Context(), p, None{})), `there is no call "start"`)
	contains(t, second(FileMethod[None](describe).Call(t.Context(), p, None{}, "")), "expected one file")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	contains(t, second(block.Call(ctx, p, None{})), "canceled")
	must.Get(cancelled.Call(t.Context(), p, None{}))
	p.Close()
	contains(t, second(describe.Call(t.Context(), p, None{})), "test-worker has ended (exit status 0)")
}

func TestWorkerEndsIfEitherSideHangs(t *testing.T) {
	unwatched := func(timeout time.Duration) (*Process, error) {
		return start(t.Context(), testWorker.Name, &workerSettings[string]{"hello", timeout}, func(*exec.Cmd) {})
	}
	p, err := unwatched(50 * time.Millisecond)
	if err == nil {
		<-p.Done()
		err = p.Err()
	}
	contains(t, err, "exit status 1")

	p = must.Get(unwatched(time.Minute))
	contains(t, p.cmd.Process.Signal(unix.SIGSTOP), "<nil>")
	p.watch(50 * time.Millisecond)
	<-p.exited
	contains(t, p.Err(), "does not answer")
}

func TestLookupUser(t *testing.T) {
	for name, want := range map[string]string{"root": "{0 0} <nil>", "54321": "{54321 54321} <nil>", "no one": "expected", "4294967295": "expected"} {
		contains(t, fmt.Sprint(LookupUser(name)), want)
	}
}
