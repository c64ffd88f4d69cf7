package proxycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
)

// withNameFlag adds --name, which chosenProxies reads.
func withNameFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("name", "", "only the proxy with this name (default: all of this machine)")
	return cmd
}

// chosenProxies returns the proxy that --name selects, or else all. It returns an error if there is none.
func chosenProxies(cmd *cobra.Command) ([]local.Proxy, error) {
	all := local.Proxies(cmd.Context())
	name, _ := cmd.Flags().GetString("name")
	if len(all) == 0 {
		return nil, proxy.ErrNotRunning
	} else if name == "" {
		return all, nil
	}

	if i := slices.IndexFunc(all, func(p local.Proxy) bool { return p.Name == name }); i >= 0 {
		return all[i : i+1], nil
	}

	return nil, fmt.Errorf("no proxy is named %q: expected %s", name, proxyNames(all))
}

func proxyNames(proxies []local.Proxy) string {
	var names []string
	for _, p := range proxies {
		names = append(names, p.Name)
	}
	return strings.Join(names, " or ")
}

// forEachProxy returns a subcommand that changes each chosen proxy. One that fails does not keep the others from it.
func forEachProxy(change func(context.Context, local.Proxy) error) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Args: usage.NoArgs,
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
