package plan

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// A bench is an engine whose machines a and b are the test's working directory.
type bench struct {
	*testing.T
	*Engine
	dir string
	ran []string
}

func newBench(t *testing.T) *bench {
	b := &bench{T: t, dir: t.TempDir()}
	t.Chdir(b.dir)
	b.Engine = &Engine{Shells: map[string]Shell{"a": host.Local(), "b": host.Local()}, State: b.dir + "/state", Locks: b.dir}

	b.Report = func(e Event) {
		if e.Outcome != Started {
			b.ran = append(b.ran, e.Title+" "+string(e.Outcome)+e.Output)
		}
	}

	return b
}

// apply runs tasks as one phase, checks which have run, and returns the error's text.
func (b *bench) apply(want string, tasks ...Task) string {
	b.Helper()

	b.ran = nil
	p := Plan{{Tasks: tasks}}
	_, err := b.Needed(b.Context(), p)
	if err == nil {
		err = b.Engine.Run(b.Context(), p)
	}
	if got := strings.Join(b.ran, ", "); got != want {
		b.Fatalf("ran %q, want %q; error: %v", got, want, err)
	}
	if err != nil {
		return err.Error()
	}

	return ""
}

func (b *bench) has(file, want string) {
	b.Helper()
	if got, _ := os.ReadFile(file); string(got) != want {
		b.Errorf("%s has %q, want %q", file, got, want)
	}
}

func (b *bench) write(file, text string) {
	must.NoError(b, os.WriteFile(file, []byte(text), 0o644))
}

func (b *bench) file(f File) Task {
	f.Path = b.dir + "/it's $(a) file"
	return Task{Title: "file", Machine: "a", File: &f}
}

func TestRunContinuesAndThenChangesNothing(t *testing.T) {
	b := newBench(t)
	tasks := []Task{
		{Title: "once", Machine: "a", Script: "echo x >>once"},
		{Title: "tested", Machine: "a", Done: "[ -e made ]\ntrue", Script: "cat ready\ntouch made"},
		{Title: "proof", Machine: "a", Check: true, Show: true, Script: "printf ' fine'"},
	}

	if err := b.apply("once changed, tested failed", tasks...); !strings.HasPrefix(err, "a: tested:\n  cat: ready") {
		t.Errorf("got the error %q", err)
	}

	b.write("ready", "")
	b.apply("tested changed, proof passed fine", tasks...)
	b.apply("proof passed fine", tasks...)
	b.has("once", "x\n")

	for _, tasks[0].Version = range []string{"2", ""} {
		b.apply("once changed", tasks[0])
	}
}

func TestFile(t *testing.T) {
	b := newBench(t)
	one := b.file(File{Content: "$(one) \\n'\n", Then: "echo x >>reloads"})
	two := b.file(File{Content: "two", Then: "cat ready"})
	path := one.File.Path
	b.apply("file changed", one)
	b.apply("", one)
	b.has(path, one.File.Content)
	b.has("reloads", "x\n")

	b.apply("file failed", b.file(File{Content: "bad", Validate: `grep good "$new"`}))
	b.has(path, one.File.Content)

	b.apply("file failed", two)
	b.write("ready", "")
	b.apply("file changed", two) // repeats Then, although the content is there
	b.apply("", two)

	b.write(path, "mine")
	first := Task{Title: "first", Machine: "b", Script: "true"}
	if err := b.apply("", first, two); !strings.Contains(err, "was edited by hand") {
		t.Errorf("got the error %q", err)
	}
	b.has(path, "mine")
}

func TestForeignFile(t *testing.T) {
	b := newBench(t)
	task := b.file(File{Content: "ours", Foreign: `grep -q stock "$file"`})
	b.write(task.File.Path, "theirs")
	if err := b.apply("", task); !strings.Contains(err, "deploy has not written it") {
		t.Errorf("got the error %q", err)
	}

	b.write(task.File.Path, "stock")
	b.apply("file changed", task)
}

func TestGuardStopsBeforeAnyChange(t *testing.T) {
	b := newBench(t)
	err := b.apply("", Task{Title: "first", Machine: "a", Script: "true"},
		Task{Title: "done", Machine: "b", Done: "true", Guard: "false"},
		Task{Title: "load", Machine: "b", Guard: "echo has data; false; true"})
	if want := "b: load:\n  has data"; err != want {
		t.Errorf("got the error %q, want %q", err, want)
	}
}

func TestInputsAndStreams(t *testing.T) {
	b := newBench(t)
	task := Task{
		Title: "copy", Machine: "a", Script: `{ printf %s "$token"; cat; } >got`,
		Inputs: []Input{{Name: "token", Machine: "b", Script: `echo "it's \$(x)"`}}, Stdin: &Source{Machine: "b", Script: "echo ' half'; exit 1"},
	}

	task.Done = "false"
	if err := b.apply("copy failed", task); !strings.Contains(err, "read from b") {
		t.Errorf("got the error %q", err)
	}

	task.Stdin.Script = "echo ' whole'"
	b.apply("copy changed", task)
	b.has("got", "it's $(x) whole\n")
}

func TestBrokenStreamIsNotDone(t *testing.T) {
	b := newBench(t)
	task := Task{Title: "load", Machine: "a", Script: "cat >got", Stdin: &Source{Machine: "b", Script: "echo half; exit 1"}}
	b.apply("load failed", task)
	task.Stdin.Script = "echo whole"
	b.apply("load changed", task)
	b.apply("", task)
}

func TestMachinesWorkSideBySide(t *testing.T) {
	b := newBench(t)
	meet := func(machine, other string) Task {
		return Task{Title: "meet", Machine: machine, Check: true, Retry: time.Minute, Script: "touch " + machine + "; [ -e " + other + " ]"}
	}
	b.apply("meet passed, meet passed", meet("a", "b"), meet("b", "a"))
}

func TestRollingPhaseStopsAtFailure(t *testing.T) {
	b := newBench(t)
	err := b.Engine.Run(t.Context(), Plan{{Rolling: true, Tasks: []Task{
		{Title: "1", Machine: "b", Script: "true"}, {Title: "3", Machine: "a", Script: "true"}, {Title: "2", Machine: "b", Script: "false"},
	}}})
	if diff := cmp.Diff([]string{"1 changed", "2 failed"}, b.ran); diff != "" || err == nil {
		t.Errorf("error %v: %s", err, diff)
	}
}

// A task goes on when its run is killed, and the next run waits for it.
func TestLockWaitsForKilledRun(t *testing.T) {
	b := newBench(t)
	must.NoError(t, exec.Command("mkfifo", "began", "go").Run())
	ctx, kill := context.WithCancel(t.Context())
	defer kill()

	go func() { // the outer shell stands for ssh
		script := b.changeScript(Task{Script: ": >began; cat go; echo output; echo whole >result"}, "")
		_ = host.Local().Run(ctx, subshell(script)+" >/dev/null &\nwait", nil, io.Discard)
	}()

	b.has("began", "")
	kill()
	unlock, err := Lock(t.Context(), host.Local(), b.dir, func() { b.write("go", "") })
	must.NoError(t, err)
	defer unlock()

	b.has("result", "whole\n")
}

func TestOtherUsersCannotOpenTheLocks(t *testing.T) {
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(dir+"/drover-deploy.lock", nil, 0o644)) // as 0.4.0 leaves it

	unlock, err := Lock(t.Context(), host.Local(), dir, nil)
	must.NoError(t, err)
	defer unlock()

	for _, name := range []string{"drover-deploy.lock", "drover-deploy.task"} {
		if mode := must.Get(os.Stat(dir + "/" + name)).Mode(); mode != 0o600 {
			t.Errorf("%s has the mode %v", name, mode)
		}
	}
}

func TestSlowLockKeepsSecondRunOut(t *testing.T) {
	tier.Slow(t)

	dir := t.TempDir()
	for range 2 {
		unlock, err := Lock(t.Context(), host.Local(), dir, nil)
		must.NoError(t, err)
		_, err = Lock(t.Context(), host.Local(), dir, nil)

		_, refused := errors.AsType[*host.ScriptError](err)
		if !refused || !strings.Contains(err.Error(), "another drover deploy apply") {
			t.Errorf("a second lock: %v", err)
		}

		unlock()
	}
}

func TestPrintedCommandsDoTheSame(t *testing.T) {
	b := newBench(t)
	file := b.file(File{Content: "END\n$(x)\n", Mode: 0o600})
	script := Task{Title: "t", Machine: "a", Script: `echo "$v $(cat)" >got`, Inputs: []Input{{Name: "v", Machine: "a", Script: "echo 1"}}, Stdin: &Source{Machine: "a", Script: "echo 2"}}
	if _, err := host.Local().Output(t.Context(), Plan{{Tasks: []Task{file, script}}}.Commands(nil)); err != nil {
		t.Fatal(err)
	}

	b.has(file.File.Path, file.File.Content)
	b.has("got", "1 2\n")
}
