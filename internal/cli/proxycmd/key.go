package proxycmd

import (
	"fmt"
	"os"
	"os/user"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// proxyGroup is the group that drover-proxy.service runs with.
const proxyGroup = "drover-proxy"

func newKeyCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "key [FILE]",
		Short: "Make the key with which the proxies behind one VIP share certificates",
		Long: `Make the key for the peers block. FILE is ` + trust.ProxyKeyFile + ` by default.
Run this on one node, copy the file to the others, and run it there too: it
never replaces a key, and as root it lets the group ` + proxyGroup + ` read it.

The key gives no access to directors or agents.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && args[0] == "" {
				return usage.Errorf("expected one FILE, or none for %s", trust.ProxyKeyFile)
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			path := trust.ProxyKeyFile
			if len(args) == 1 {
				path = args[0]
			}

			fresh, err := trust.MakeProxyKey(path)
			if err != nil {
				return err
			}

			if err := shareWithProxy(path); err != nil {
				return fmt.Errorf("let the group %s read the key: %w", proxyGroup, err)
			}

			if !fresh {
				return ui.NewPrinter(env).Printf("%s has a key already, which stays.\n", path)
			}

			return ui.NewPrinter(env).Printf("Made %s.\nCopy it to the other nodes with scp -p, and run this command there too.\n", path)
		},
	}
}

// shareWithProxy lets the unit's group read a file, if the machine has that group and the caller is root.
func shareWithProxy(path string) error {
	group, err := user.LookupGroup(proxyGroup)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}

	id, err := strconv.Atoi(group.Gid)
	if err == nil {
		err = os.Chown(path, -1, id)
	}
	if err != nil {
		return err
	}

	return os.Chmod(path, 0o640)
}
