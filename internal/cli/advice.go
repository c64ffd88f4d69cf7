package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
)

// withAdvice adds the next step to errors that many commands share.
func withAdvice(cmd *cobra.Command, err error, isRoot bool) error {
	denied := !isRoot && errors.Is(err, fs.ErrPermission)
	dial, _ := errors.AsType[*net.OpError](err)
	if errors.Is(err, api.ErrNotRunning) && isRoot {
		if names := director.MovedTo(); len(names) > 0 {
			return fmt.Errorf("%w, or reach the one in %s with: ip netns exec %s %s",
				err, strings.Join(names, " or "), names[0], cmd.CommandPath())
		}
	}

	switch {
	case denied && dial != nil && dial.Net == "unix":
		return fmt.Errorf("permission denied: %q needs root; try sudo", cmd.CommandPath())
	case denied && !strings.Contains(err.Error(), " root"):
		return fmt.Errorf("%w (you are not root; try sudo)", err)
	case errors.Is(err, api.ErrNotRunning) && cmd.CommandPath() == "drover status":
		list := "ipvsadm -Ln"
		if !isRoot {
			list += " as root"
		}
		return fmt.Errorf("%w; to see services made by hand, run drover %s, and to examine them, drover doctor", err, list)
	}

	return err
}
