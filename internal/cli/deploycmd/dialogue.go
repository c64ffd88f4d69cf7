package deploycmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/deploy"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A dialogue asks the user questions, on stderr.
type dialogue struct {
	env      *ui.Env
	terminal *os.File // nil if nobody can answer
	lines    *bufio.Reader
}

func newDialogue(env *ui.Env) *dialogue {
	d := &dialogue{env: env, lines: bufio.NewReader(io.LimitReader(env.Stdin, input.MaxLine))}
	if file, ok := env.Stdin.(*os.File); ok && ui.IsTerminal(file) {
		d.terminal = file
	}
	return d
}

// read prints a prompt, and returns what get has read, unless ctx ends first.
func (d *dialogue) read(ctx context.Context, prompt string, get func() (string, error)) (string, error) {
	fmt.Fprint(d.env.Stderr, prompt)

	var text string
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = get()
		done <- err
	}()

	select {
	case <-ctx.Done():
		fmt.Fprintln(d.env.Stderr)
		return "", ctx.Err()
	case err := <-done:
		if errors.Is(err, io.EOF) {
			fmt.Fprintln(d.env.Stderr)
			return "", errors.New("no answer: nothing was changed")
		}
		return text, err
	}
}

func (d *dialogue) line(ctx context.Context, prompt string) (string, error) {
	text, err := d.read(ctx, prompt, func() (string, error) { return d.lines.ReadString('\n') })
	return strings.TrimSpace(text), err
}

func (d *dialogue) password(ctx context.Context, prompt string) (string, error) {
	fd := int(d.terminal.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(fd, state) }() // an interrupted read leaves the echo off
	defer fmt.Fprintln(d.env.Stderr)

	return d.read(ctx, prompt, func() (string, error) {
		password, err := term.ReadPassword(fd)
		return string(password), err
	})
}

// answer asks a question until it has an answer that is accepted. Without a terminal it takes the default.
func (d *dialogue) answer(ctx context.Context, q deploy.Question, yes bool) error {
	if d.terminal == nil || yes {
		if q.Default == "" {
			return usage.Errorf("%s: pass %s", q.Text, q.Flag)
		}
		fmt.Fprintf(d.env.Stderr, "%s: %s (%s)\n", q.Text, q.Default, q.Flag)
		return q.Accept(q.Default)
	}

	prompt := q.Text + ": "
	if q.Default != "" {
		prompt = fmt.Sprintf("%s [%s]: ", q.Text, q.Default)
	}

	for {
		answer, err := d.line(ctx, prompt)
		if err != nil {
			return err
		}

		err = q.Accept(cmp.Or(answer, q.Default))
		if err == nil {
			return nil
		}

		fmt.Fprintln(d.env.Stderr, err)
	}
}
