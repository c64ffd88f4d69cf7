// Package host runs shell scripts as root on other machines, through the user's own ssh and its configuration.
//
// The command line that ssh gets is constant. A script travels as the first line of standard input, so neither names
// nor secrets appear in a list of processes, and a script that is cut off does not run.
package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// loader reads one line, and runs it as a script. The rest of standard input is left for that script.
const loader = `IFS= read -r s && eval "$(printf %b "$s")"`

// marker starts a script's output. What comes before it is the noise of login scripts.
const marker = "drover-deploy-output\n"

const (
	prelude     = "set -eu\nexport LC_ALL=C.UTF-8\nprintf " + `'drover-deploy-output\n'` + "\n"
	rootPrelude = "umask 022\ncd /\nexport DEBIAN_FRONTEND=noninteractive HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"
)

// maxMessage is how many bytes of a failed script's output are kept.
const maxMessage = 4 << 10

// maxOutput is far more than the facts of a machine with all of Debian's packages.
const maxOutput = 8 << 20

// sudoNoise is a warning that sudo prints for each command on many fresh machines.
var sudoNoise = lazy.Compile(`(?m)^sudo: unable to resolve host .*\n`)

// ErrConnection is wrapped by errors of ssh itself, as opposed to errors of a script.
var ErrConnection = errors.New("ssh")

// A ScriptError reports that a script has failed.
type ScriptError struct {
	Status int
	Output string // the end of its standard error
}

func (e *ScriptError) Error() string {
	if e.Output == "" {
		return fmt.Sprintf("exit status %d", e.Status)
	}
	return e.Output
}

// A Host is a shell on one machine. Its methods may be called concurrently.
type Host struct {
	command  []string // starts the loader
	password string   // for sudo, with its line end
	prelude  string
	remote   bool
}

// Local returns this machine, where scripts run as the user, in the working directory.
func Local() *Host { return &Host{command: []string{"sh", "-c", loader}, prelude: prelude} }

// Run runs a script with "set -eu". stdin and stdout may be nil. The error is a *ScriptError if the script has failed.
func (h *Host) Run(ctx context.Context, script string, stdin io.Reader, stdout io.Writer) error {
	// A file, because ssh's master and jump connections outlive the command, and would hold a pipe open.
	stderr, err := os.CreateTemp("", "drover-deploy")
	if err != nil {
		return err
	}
	defer stderr.Close()

	if err := os.Remove(stderr.Name()); err != nil {
		return err
	}

	output := &afterMarker{to: stdout}
	cmd := exec.CommandContext(ctx, h.command[0], h.command[1:]...)
	cmd.Stdin = h.input(script, stdin)
	cmd.Stdout = output
	cmd.Stderr = stderr
	err = cmd.Run()

	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && !output.found:
		return fmt.Errorf("%w: the login runs no commands: %s",
			ErrConnection, Printable(strings.TrimSpace(string(output.noise))))
	case !exited:
		return err
	case h.remote && exit.ExitCode() == 255:
		return fmt.Errorf("%w: %s", ErrConnection, strings.TrimPrefix(tail(stderr, "the connection was lost"), "ssh: "))
	}

	return &ScriptError{Status: exit.ExitCode(), Output: tail(stderr, "")}
}

// input returns what the loader reads.
func (h *Host) input(script string, stdin io.Reader) io.Reader {
	line := strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(h.prelude + script)
	input := strings.NewReader(h.password + line + "\n")
	if stdin == nil {
		return input
	}
	return io.MultiReader(input, stdin)
}

// Stream runs a script with both of its output streams passed on, and returns its exit status. That is 255 if ssh has
// failed. It does not wait for stdin to end.
func (h *Host) Stream(ctx context.Context, script string, stdin io.Reader, stdout, stderr io.Writer) (int, error) {
	cmd := exec.CommandContext(ctx, h.command[0], h.command[1:]...)
	cmd.Stdout = &afterMarker{to: stdout}
	cmd.Stderr = stderr

	pipe, err := cmd.StdinPipe()
	if err != nil {
		return 0, err
	}

	go func() {
		_, _ = io.Copy(pipe, h.input(script, stdin)) // the script need not read it all
		pipe.Close()
	}()

	ended := make(chan error, 1)
	go func() { ended <- cmd.Run() }()

	select {
	case <-ctx.Done(): // ssh's master holds the pipes until the Dialer is closed
		return 0, ctx.Err()
	case err = <-ended:
	}

	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return exit.ExitCode(), nil
	}

	return 0, err
}

// Output runs a script, and returns its standard output. It fails if that is larger than maxOutput.
func (h *Host) Output(ctx context.Context, script string) (string, error) {
	var out bounded
	err := h.Run(ctx, script, nil, &out)
	if out.full {
		return "", fmt.Errorf("the machine has printed more than %d MiB", maxOutput>>20)
	}
	return out.text.String(), err
}

// bounded collects at most maxOutput bytes.
type bounded struct {
	text strings.Builder
	full bool
}

func (b *bounded) Write(p []byte) (int, error) {
	b.full = b.full || b.text.Len()+len(p) > maxOutput
	if b.full {
		return 0, io.ErrShortWrite
	}
	return b.text.Write(p)
}

// Printable returns a machine's output without what would steer a terminal. Line feeds and tabs stay.
func Printable(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c == '\r':
			return -1
		case c != '\n' && c != '\t' && unicode.IsControl(c):
			return '?'
		}

		return c
	}, text)
}

// tail returns the last lines of a file, or otherwise if it is empty.
func tail(f *os.File, otherwise string) string {
	size, _ := f.Seek(0, io.SeekEnd)
	data := make([]byte, min(size, maxMessage))

	n, _ := f.ReadAt(data, size-int64(len(data)))
	text := Printable(string(data[:n]))
	if size > maxMessage {
		text = text[strings.IndexByte(text, '\n')+1:]
	}

	text = strings.TrimSpace(sudoNoise.ReplaceAllString(text, ""))
	if text == "" {
		return otherwise
	}

	return text
}

// afterMarker passes on what follows the first marker.
type afterMarker struct {
	to    io.Writer
	found bool
	noise []byte
}

func (w *afterMarker) Write(p []byte) (int, error) {
	rest := p
	if !w.found {
		w.noise = append(w.noise, p...)
		_, rest, w.found = bytes.Cut(w.noise, []byte(marker))
		if !w.found {
			w.noise = w.noise[max(0, len(w.noise)-maxMessage):]
		}
	}

	if w.to == nil || len(rest) == 0 {
		return len(p), nil
	}

	_, err := w.to.Write(rest)
	return len(p), err
}
