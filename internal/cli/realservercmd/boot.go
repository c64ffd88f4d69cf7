package realservercmd

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath/rules"
)

// newBootCommand returns the hidden command of drover-vip@.service. It adds the VIPs of a drover.conf or of a file of
// `drover save --boot`, and needs no network.
func newBootCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "boot FILE",
		Hidden: true,
		Args:   usage.ExactArgs("FILE", 1),
		RunE: func(_ *cobra.Command, args []string) error {
			vips, err := bootVIPs(args[0])
			if err != nil || len(vips) == 0 {
				return err
			}

			record, err := realserver.DefaultRecord()
			if err != nil {
				return err
			}

			return realserver.UpEarly(realserver.Config{VIPs: vips, Record: record})
		},
	}
}

// bootVIPs returns the real server's VIPs that a file names.
func bootVIPs(path string) ([]netip.Addr, error) {
	if filepath.Ext(path) != ".saved" {
		c, err := daemon.Settings[realserver.Config](realserver.Kind(), path, syntax.Options{})
		if errors.Is(err, daemon.ErrNoBlock) {
			return nil, nil
		}
		return c.VIPs, err
	}

	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	saved, err := rules.ReadSaved(path, file)
	if err != nil {
		return nil, err
	}

	flags := newUpCommand(nil).Flags()
	if err := flags.Parse(saved.Boot.RealServer); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	vips, err := flags.GetStringSlice("vip")
	if err != nil {
		return nil, err
	}

	return addresses("--vip", vips)
}
