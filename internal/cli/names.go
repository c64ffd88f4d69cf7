package cli

import (
	"path"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// runByName runs ipvsadm, ipvsadm-save, ipvsadm-restore, genhash or keepalived when the program was
// called by that name. ok is false for any other name.
func runByName(env *ui.Env, args []string) (status int, ok bool) {
	if len(args) == 0 {
		return 0, false
	}

	switch path.Base(args[0]) {
	case "ipvsadm", "ipvsadm-save", "ipvsadm-restore":
		return runIpvsadm(env, args[0], args[1:]), true
	case "genhash":
		return Run(env, append([]string{"drover", "genhash"}, args[1:]...)), true
	case "keepalived":
		return runKeepalived(env, args[1:]), true
	}

	return 0, false
}
