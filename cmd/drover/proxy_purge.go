package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/proxy/cache"
)

func newProxyPurge(env *environment) *cobra.Command {
	var f cache.Filter
	cmd := forEachProxy(func(ctx context.Context, p runningProxy) error {
		if p.err != nil {
			return p.err
		}
		purged, err := p.Purge(ctx, f)
		if err != nil {
			return fmt.Errorf("proxy %s: %w", p.Name, err)
		}
		_, err = fmt.Fprintf(env.stdout, "Proxy %s removed %s from its cache.\n", p.Name, plural(purged.Responses, "response"))
		return err
	})
	cmd.Use, cmd.Short = "purge URL | --prefix URL | --site NAME | --all", "Remove responses from the proxy's cache"
	cmd.Long = `Remove responses from the cache of this machine's proxies. A URL without a query
stands for all its queries. Its scheme and port make no difference. Each node
has its own cache, so run the command on all of them.

Exit status: 0 even if nothing was cached, 1 if no proxy runs or it refuses.`
	cmd.Example = `  drover proxy purge https://www.example.com/style.css
  drover proxy purge --prefix www.example.com/images/`
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) > 1 {
			return usageError("expected one URL, got %d", len(args))
		} else if len(args) == 1 {
			f.URL = args[0]
		}
		if err := f.Validate(); err != nil {
			return usageError("%v", err)
		}
		return nil
	}
	cmd.Flags().StringVar(&f.Prefix, "prefix", "", "all URLs that begin with this `URL`")
	cmd.Flags().StringVar(&f.Site, "site", "", "all of the site or host with this `NAME`")
	cmd.Flags().BoolVar(&f.All, "all", false, "everything")
	return cmd
}
