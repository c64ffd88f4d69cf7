package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/director/api"
)

// withAdvice adds the next step to errors that many commands share.
func withAdvice(cmd *cobra.Command, err error, isRoot bool) error {
	denied := !isRoot && errors.Is(err, fs.ErrPermission)
	dial, _ := errors.AsType[*net.OpError](err)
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
