package host

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/must"
)

func TestScriptAndInputArriveUnchanged(t *testing.T) {
	const text = "a\\nb\\c \\0101 '\" $(false) `false` %s 中\n\n"
	var out strings.Builder
	err := Local().Run(t.Context(), "printf %s "+shell.Quote(text)+"\ncat", strings.NewReader("\x00rest\n"), &out)
	if want := text + "\x00rest\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestScriptError(t *testing.T) {
	_, err := Local().Output(t.Context(), "printf 'why\\033[2J\\r\\n' >&2; (exit 3); echo not reached >&2")
	got, _ := errors.AsType[*ScriptError](err)
	if diff := cmp.Diff(&ScriptError{3, "why?[2J"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestEndlessOutput(t *testing.T) {
	_, err := Local().Output(t.Context(), "cat /dev/zero")
	if err == nil || !strings.Contains(err.Error(), "more than 8 MiB") {
		t.Errorf("got %v", err)
	}
}

// fakeSSH puts an ssh on the PATH that records its arguments, and then runs body.
func fakeSSH(t *testing.T, body string) (arguments func() string) {
	folder := t.TempDir()
	script := "#!/bin/sh\necho \"$*\" >>\"$0.log\"\n[ \"$1\" != -O ] || exit 0\nshift $(($# - 1))\n" + body
	must.NoError(t, os.WriteFile(filepath.Join(folder, "ssh"), []byte(script), 0o755))
	t.Setenv("PATH", folder+":"+os.Getenv("PATH"))

	return func() string {
		log, _ := os.ReadFile(filepath.Join(folder, "ssh.log"))
		return string(log)
	}
}

func TestDial(t *testing.T) {
	arguments := fakeSSH(t, `printf 'Welcome!'; sed '1s/$(id -u)/0/' | sh -c "$1"`)
	d := &Dialer{ConfigFile: "my.conf"}
	defer d.Close()

	h, err := d.Dial(t.Context(), "admin@web1")
	must.NoError(t, err)
	if out, err := h.Output(t.Context(), "echo hunter2"); out != "hunter2\n" || err != nil {
		t.Errorf("got %q, %v; want the script's output without the greeting", out, err)
	}

	got := arguments()
	if !strings.Contains(got, "-F my.conf -- admin@web1 sh -c") || strings.Contains(got, "hunter2") || strings.Contains(got, "Host") {
		t.Errorf("ssh must get the destination, and neither scripts nor options for host keys:\n%s", got)
	}
}

func TestDialFails(t *testing.T) {
	for name, row := range map[string]struct{ body, want string }{
		"host key":       {"echo 'Host key verification failed.' >&2; exit 255", "ssh: Host key verification failed."},
		"forced command": {"echo 'Log in as admin.'", "ssh: the login runs no commands: Log in as admin."},
	} {
		t.Run(name, func(t *testing.T) {
			fakeSSH(t, row.body)
			d := &Dialer{}
			defer d.Close()

			_, err := d.Dial(t.Context(), "web1")
			if !errors.Is(err, ErrConnection) || err.Error() != row.want {
				t.Errorf("got %v, want %s", err, row.want)
			}
		})
	}
}
