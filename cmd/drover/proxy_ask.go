package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
)

// proxyTimeout is how long a proxy may take to report its status.
const proxyTimeout = 10 * time.Second

// A runningProxy is a proxy of this machine. If it did not report its status, err says why, and so does the verdict.
type runningProxy struct {
	*proxy.Client
	status *proxy.Status
	err    error
}

// runningProxies returns the proxies in this network namespace that the user can find.
func runningProxies(ctx context.Context) (running []runningProxy) {
	for _, c := range proxyPlaces().Find() {
		limited, cancel := context.WithTimeout(ctx, proxyTimeout)
		s, err := c.Status(limited)
		cancel()
		if errors.Is(err, proxy.ErrNotRunning) {
			continue
		}
		if err != nil {
			machine, _ := os.Hostname()
			p := problem.Describe(problem.ProxyUnreachable, time.Time{}, status.Values{"name": c.Name, "reason": err.Error(), "machine": machine})
			s = &proxy.Status{Name: c.Name, At: time.Now(), Verdict: status.Verdict{Level: p.Level, Sentence: p.What + ".", Problems: []status.Problem{p}}}
			err = fmt.Errorf("proxy %s: %w", c.Name, err)
		}
		running = append(running, runningProxy{c, s, err})
	}
	return running
}

// withNameFlag adds --name, which chosenProxies reads.
func withNameFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("name", "", "only the proxy with this name (default: all of this machine)")
	return cmd
}

// chosenProxies returns the proxy that --name selects, or else all. It returns an error if there is none.
func chosenProxies(cmd *cobra.Command) ([]runningProxy, error) {
	all := runningProxies(cmd.Context())
	name, _ := cmd.Flags().GetString("name")
	if len(all) == 0 {
		return nil, proxy.ErrNotRunning
	} else if name == "" {
		return all, nil
	}
	if i := slices.IndexFunc(all, func(p runningProxy) bool { return p.Name == name }); i >= 0 {
		return all[i : i+1], nil
	}
	return nil, fmt.Errorf("no proxy is named %q: expected %s", name, proxyNames(all))
}

func proxyNames(proxies []runningProxy) string {
	var names []string
	for _, p := range proxies {
		names = append(names, p.Name)
	}
	return strings.Join(names, " or ")
}

// forEachProxy returns a subcommand that changes each chosen proxy. One that fails does not keep the others from it.
func forEachProxy(change func(context.Context, runningProxy) error) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			proxies, err := chosenProxies(cmd)
			for _, p := range proxies {
				err = errors.Join(err, change(control.WithReason(cmd.Context(), reason), p))
			}
			return err
		},
	}
	cmd.Flags().StringVar(&reason, "reason", "", "reason, for the proxy's events and audit log")
	return withNameFlag(cmd)
}

func newProxyReload(env *environment) *cobra.Command {
	cmd := forEachProxy(func(ctx context.Context, p runningProxy) error { return reloadProxy(ctx, env, p) })
	cmd.Use, cmd.Short = "reload", "Tell the proxy to read its configuration again"
	cmd.Long = `Tell the proxy to read its configuration and its certificates again, and wait
until they are in force. Connections stay open. If the file has a mistake, or a
port can't be opened, nothing changes.

Exit status: 0 if the new configuration is in force, 1 if it was refused or no
proxy runs.`
	return cmd
}

// reloadProxy makes a proxy read its configuration again, and prints the result.
func reloadProxy(ctx context.Context, env *environment, p runningProxy) error {
	if p.err != nil {
		return p.err
	}
	if p.status.Config == "" {
		_, err := fmt.Fprintf(env.stdout, "Proxy %s has no file to read.\n", p.Name)
		return err
	}
	s, err := p.Reload(ctx)
	if err != nil {
		return fmt.Errorf("proxy %s keeps its old configuration: %w", p.Name, err)
	}
	printProxyWarnings(env, s.Warnings)
	_, err = fmt.Fprintf(env.stdout, "%s is in force in proxy %s: %s, %s\n", s.Config, s.Name, plural(s.Sites, "site"), plural(len(s.Pools), "pool"))
	return err
}

func newProxyUpgrade(env *environment) *cobra.Command {
	cmd := forEachProxy(func(ctx context.Context, p runningProxy) error {
		if p.err != nil {
			return p.err
		}
		next, err := p.Upgrade(ctx)
		if err != nil {
			return fmt.Errorf("proxy %s goes on with the old program: %w", p.Name, err)
		}
		_, err = fmt.Fprintf(env.stdout, "Proxy %s runs %s as process %d; process %d finishes its requests.\n", p.Name, next.Version, next.PID, p.status.PID)
		return err
	})
	cmd.Use, cmd.Short = "upgrade", "Replace the running proxy with the installed program"
	cmd.Long = `Start the installed program with the proxy's own command line, and hand it the
listening sockets. No connection is refused. The old process finishes its
requests and WebSockets, for --drain-timeout at most. If the new program can't
start, or refuses the configuration, the old one goes on.

Exit status: 0 if the new process serves, 1 if the old one does or no proxy
runs.`
	return cmd
}
