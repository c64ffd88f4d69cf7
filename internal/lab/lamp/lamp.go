// Package lamp builds the site of docs/guide/lamp.md in a lab. It boots Debian machines and runs the guide's commands
// on them. boot.go has the setup that the machines get outside the guide.
package lamp

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/lab"
)

// timeout is how long a command or a wait may take, on a busy host.
const timeout = 3 * time.Minute

// Config holds the options for building a LAMP site in a lab.
type Config struct {
	lab.LAMP
	Name    string     // of the lab
	Web     lab.Server // Apache or Nginx
	Program string     // the drover to install; "": the running one
	Console bool       // add the consoles
	// Repository holds the backups of a lost site. If it is set, Up brings that site back instead of making a new one.
	Repository fs.FS
	// Preinstalled gives the servers of a bare lab the packages of a WordPress site on Apache, which saves time.
	Preinstalled bool
}

// A Site is a running lab of Debian machines that serves the example web shop.
type Site struct{ *lab.Lab }

// Up builds a site, and calls begin with the title of each stage. If it fails or ctx ends, it
// removes the lab. Its errors may wrap lab.ErrConfig and lab.ErrUp.
func Up(ctx context.Context, c Config, begin func(stage string)) (Site, error) {
	cfg := lab.Config{Name: c.Name, Server: c.Web, Program: c.Program, LAMP: &c.LAMP, Console: c.Console}
	l, err := lab.Up(ctx, cfg)
	if err != nil {
		return Site{}, err
	}

	s := Site{l}
	build := s.build
	if c.Bare {
		build = s.bootBare
	}

	if err := build(ctx, c, begin); err != nil {
		return Site{}, errors.Join(err, l.Down())
	}

	return s, nil
}

// build boots the machines, and follows the guide.
func (s Site) build(ctx context.Context, c Config, begin func(string)) error {
	steps := append(c.steps(), s.relaySteps()...)
	if c.Console {
		steps = append(steps, s.consoleSteps()...)
	}

	if err := s.boot(ctx, steps, c.Repository, begin); err != nil {
		return err
	}

	return s.follow(ctx, steps, begin)
}

// AddHTTPS puts drover-proxy in front of the web servers of a site with WordPress, as docs/guide/lamp.md describes.
func (s Site) AddHTTPS(ctx context.Context) error {
	return s.follow(ctx, Config{LAMP: *s.Config.LAMP, Web: s.Config.Server}.adapt(https), func(string) {})
}

// follow runs the steps in order, each on all its machines in parallel. It skips the steps that install packages.
func (s Site) follow(ctx context.Context, steps []Step, begin func(string)) error {
	var chapter string
	for _, step := range steps {
		if step.packages() != nil {
			continue
		}

		if step.Chapter != chapter {
			chapter = step.Chapter
			begin(chapter)
		}

		var all errgroup.Group
		for _, node := range step.Nodes {
			all.Go(func() error {
				_, err := s.Type(ctx, node, step.Commands)
				return err
			})
		}

		if err := all.Wait(); err != nil {
			return err
		}
	}

	return nil
}

// stopAtError makes bash end at the first command that fails, and name it.
const stopAtError = `set -eo pipefail; trap 'echo "failed: ${BASH_COMMAND%%<<*}"' ERR` + "\n"

// Type runs shell commands on a machine, and returns all that they print.
func (s Site) Type(ctx context.Context, node, commands string) (string, error) {
	limited, stop := context.WithTimeout(ctx, timeout)
	defer stop()

	out, err := s.Machine(node).Command(limited, "bash", "-c", stopAtError+commands).CombinedOutput()
	text := strings.TrimRight(string(out), "\n")
	switch {
	case ctx.Err() != nil:
		return text, ctx.Err()
	case err != nil && text == "":
		return text, fmt.Errorf("on %s: %w", node, err)
	case err != nil:
		return text, fmt.Errorf("on %s: %w:\n%s", node, err, text)
	}

	return text, nil
}

// Await polls until try returns no error. After the timeout, it returns the last error.
func Await(ctx context.Context, try func() error) error {
	for began := time.Now(); ; {
		err := try()
		if err == nil || time.Since(began) > timeout {
			return err
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(5*time.Millisecond+time.Since(began)/10, time.Second)):
		}
	}
}
