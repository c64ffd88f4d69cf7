package proxycmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/proxy/cache"
)

func newPurgeCommand(env *ui.Env) *cobra.Command {
	var f cache.Filter
	cmd := forEachProxy(func(ctx context.Context, p local.Proxy) error {
		if p.Err != nil {
			return p.Err
		}

		purged, err := p.Purge(ctx, f)
		if err != nil {
			return fmt.Errorf("proxy %s: %w", p.Name, err)
		}

		_, err = fmt.Fprintf(env.Stdout, "Proxy %s removed %s from its cache.\n",
			p.Name, human.Count(purged.Responses, "response"))
		return err
	})

	cmd.Use = "purge URL | --prefix URL | --site NAME | --all"
	cmd.Short = "Remove responses from the proxy's cache"

	cmd.Long = `Remove responses from the cache of this machine's proxies. A URL without a query
stands for all its queries. Its scheme and port make no difference. Each node
has its own cache, so run the command on all of them.

Exit status: 0 even if nothing was cached, 1 if no proxy runs or it refuses.`

	cmd.Example = `  drover proxy purge https://www.example.com/style.css
  drover proxy purge --prefix www.example.com/images/`
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) > 1 {
			return usage.Errorf("expected one URL, got %d", len(args))
		} else if len(args) == 1 {
			f.URL = args[0]
		}

		if err := f.Validate(); err != nil {
			return usage.Errorf("%v", err)
		}

		return nil
	}

	cmd.Flags().StringVar(&f.Prefix, "prefix", "", "all URLs that begin with this `URL`")
	cmd.Flags().StringVar(&f.Site, "site", "", "all of the site or host with this `NAME`")
	cmd.Flags().BoolVar(&f.All, "all", false, "everything")

	return cmd
}
