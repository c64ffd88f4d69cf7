package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A Session is a login to a site's machines that answer. It locks nothing.
type Session struct {
	Site     site.Site // with the names of all machines
	contacts []*contact
}

// Visit logs in. It fails only if no machine answers.
func Visit(ctx context.Context, d *host.Dialer, s site.Site) (*Session, error) {
	contacts, dialErr := dial(ctx, d, s.Machines)
	lookErr := plan.Each(contacts, func(_ int, c *contact) error {
		if c.err != nil {
			return nil
		}
		c.err = look(ctx, []*contact{c})
		return c.err
	})

	if !slices.ContainsFunc(contacts, func(c *contact) bool { return c.err == nil }) {
		return nil, errors.Join(dialErr, lookErr)
	}

	s.Machines = name(contacts)
	return &Session{s, contacts}, nil
}

// A Command is for "drover deploy run".
type Command struct {
	Words []string
	Site  string   // the name of a site block; empty for the main app
	On    []string // machines; none means the first web server that answers
	All   bool     // on each web server, or with Root on each machine
	Root  bool     // as root in /root, and not as www-data in the app's folder
}

// Run runs a command, and returns the highest exit status. On several machines it runs in turn, without input, and each
// line of output begins with the machine's name.
func (v *Session) Run(ctx context.Context, c Command, stdin io.Reader, stdout, stderr io.Writer) (int, error) {
	if len(c.Words) == 1 {
		c.Words = []string{"sh", "-c", c.Words[0]}
	}

	script := "cd\nexec " + shell.Quote(c.Words...)
	if !c.Root {
		enter, err := recipe.Enter(v.Site, c.Site)
		if err != nil {
			return 0, err
		}
		script = enter + "\nexec runuser -u www-data -- env -- " + shell.Quote(c.Words...)
	}

	targets, err := v.targets(c)
	if err != nil {
		return 0, err
	}

	if t := targets[0]; len(targets) == 1 && t.err == nil && !c.All {
		return t.host.Stream(ctx, script, stdin, stdout, stderr)
	}

	worst := 0
	mu := new(sync.Mutex)
	for _, t := range targets {
		status, failure := v.stream(ctx, t, script, nil, mu, stdout, stderr)
		worst = max(worst, status)
		err = errors.Join(err, failure)
	}

	return worst, err
}

func (v *Session) targets(c Command) ([]*contact, error) {
	chosen, err := choose(v.Site, c.On)
	if err != nil {
		return nil, err
	}

	var all []*contact
	for _, t := range v.contacts {
		fits := c.Root || t.Has(site.Web)
		switch {
		case !slices.ContainsFunc(chosen, func(m site.Machine) bool { return m.Name == t.Name }):
		case !fits && len(c.On) > 0:
			return nil, fmt.Errorf("%s is no web server: add --root", t.Name)
		case fits && (c.All || len(c.On) > 0):
			all = append(all, t)
		case fits && t.err == nil && t.facts.Applied != nil:
			return []*contact{t}, nil
		}
	}

	if len(all) == 0 {
		return nil, errors.New("no server of the site answers: see drover deploy status")
	}

	return all, nil
}

// stream runs a script with the machine's name before each line.
func (v *Session) stream(ctx context.Context, c *contact, script string, stdin io.Reader, mu *sync.Mutex, stdout, stderr io.Writer) (int, error) {
	if c.err != nil {
		return 0, &plan.TaskError{Machine: c.Name, Title: "log in", Err: c.err}
	}

	width := 0
	for _, m := range v.Site.Machines {
		width = max(width, len(m.Name))
	}

	prefix := fmt.Sprintf("%-*s ", width+1, c.Name+":")
	out := &lineWriter{to: stdout, prefix: prefix, mu: mu}
	errs := &lineWriter{to: stderr, prefix: prefix, mu: mu}
	status, err := c.host.Stream(ctx, script, stdin, out, errs)

	return status, cmp.Or(err, out.Close(), errs.Close())
}
