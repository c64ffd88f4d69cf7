package mistake

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A step is one change to each of some nodes. Its undo must succeed whether or not the change is there, because a
// learner may have cured the mistake by hand.
type step struct {
	nodes []string
	action
}

type action interface {
	// fits reports whether a lab has what the action changes.
	fits(lab.Config) bool
	// do makes the change, and returns it as lines for the learner.
	do(ctx context.Context, l *lab.Lab, node string) ([]string, error)
	undo(ctx context.Context, l *lab.Lab, node string) error
}

func on(node string, a action) step { return step{[]string{node}, a} }

// A shell action runs command lines. See expand for their placeholders.
type shell struct{ make, mend []string }

func command(make string, mend ...string) shell { return shell{[]string{make}, mend} }

// nftables adds a table with one chain and one rule.
func nftables(table, chain, hook, rule string) shell {
	return shell{
		make: []string{
			"nft add table ip " + table,
			fmt.Sprintf("nft 'add chain ip %s %s { %s; }'", table, chain, hook),
			fmt.Sprintf("nft add rule ip %s %s %s", table, chain, rule),
		},
		mend: []string{fmt.Sprintf("nft 'add table ip %[1]s; delete table ip %[1]s'", table)},
	}
}

func (shell) fits(lab.Config) bool { return true }

// missingProgram returns an error if a program that the action runs is not installed.
func (s shell) missingProgram() error {
	packages := map[string]string{"ip": "iproute2", "nft": "nftables", "sysctl": "procps", "curl": "curl"}
	for _, line := range s.make {
		program, _, _ := strings.Cut(line, " ")
		if _, err := exec.LookPath(program); err != nil && packages[program] != "" {
			return fmt.Errorf("%s is not installed (apt-get install %s)", program, packages[program])
		}
	}

	return nil
}

func (s shell) do(ctx context.Context, l *lab.Lab, node string) ([]string, error) {
	return run(ctx, l, node, s.make)
}

func (s shell) undo(ctx context.Context, l *lab.Lab, node string) error {
	_, err := run(ctx, l, node, s.mend)
	return err
}

func run(ctx context.Context, l *lab.Lab, node string, commands []string) (typed []string, err error) {
	for _, line := range commands {
		line = expand(line, l)
		if _, err := l.Exec(ctx, node, "sh", "-c", line); err != nil {
			return nil, err
		}
		typed = append(typed, line)
	}

	return typed, nil
}

// A listen action restarts a real server's program on these addresses.
type listen []string

func (listen) fits(c lab.Config) bool { return c.Server == lab.Builtin }

func (a listen) do(ctx context.Context, l *lab.Lab, node string) ([]string, error) {
	addresses := slices.Clone(a)
	if l.Config.Family == lab.Both && !slices.Contains(a, ":80") { // the IPv6 service goes on
		addresses = append(addresses, "[::]:80")
	}
	return []string{"# restart the server, listening on " + strings.Join(addresses, " and ")}, l.Listen(ctx, node, addresses...)
}

func (listen) undo(ctx context.Context, l *lab.Lab, node string) error { return l.Listen(ctx, node) }

// A neighbour action starts another cluster's director with this configuration.
type neighbour string

func (neighbour) fits(lab.Config) bool { return true }

func (a neighbour) do(ctx context.Context, l *lab.Lab, _ string) ([]string, error) {
	file := filepath.Join(l.Folder(), "neighbour.conf")
	if err := os.WriteFile(file, []byte(a), 0o644); err != nil {
		return nil, err
	}
	return []string{"drover director -f " + file}, l.StartNeighbour(ctx, file)
}

func (neighbour) undo(ctx context.Context, l *lab.Lab, _ string) error { return l.StopNeighbour(ctx) }
