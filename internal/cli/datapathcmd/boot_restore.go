package datapathcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/realservercmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
)

// restoreMachine restores the real server setup, data path and VIPs that `drover save --boot` has
// saved. The VIPs come last, so that no client arrives before its service exists.
func restoreMachine(cmd *cobra.Command, env *ui.Env, runLine Runner, boot bool, saved *rules.Saved) error {
	if boot {
		err := runLine(env, realservercmd.LineAtBoot(saved.Boot.RealServer))
		return errors.Join(err, bootDirector(cmd, env, saved))
	}

	if err := runLine(env, saved.Boot.RealServer); err != nil {
		return err
	}
	if saved.Empty() && !saved.Boot.ForDirector() {
		return nil
	}

	for _, line := range saved.Boot.Load {
		if err := runLine(env, line); err != nil {
			return err
		}
	}
	if err := restoreRules(cmd, env, saved.Text()); err != nil {
		return err
	}
	return saved.Boot.AddVIPs()
}

// bootDirector restores the data path, the rules and the VIPs. An interface or a VIP that fails holds up nothing else.
func bootDirector(cmd *cobra.Command, env *ui.Env, saved *rules.Saved) error {
	if saved.Empty() && !saved.Boot.ForDirector() {
		return nil
	}
	if loadedAlready(env) {
		return saved.Boot.AddVIPs()
	}

	failures := loadAtBoot(cmd.Context(), env, saved)
	if err := restoreRules(cmd, env, saved.Text()); err != nil {
		// An empty data path would look healthy, and the next restore would leave it as it is.
		if left := active.Unload(); !errors.Is(left, datapath.ErrNotLoaded) {
			err = errors.Join(err, left)
		}
		return errors.Join(failures, err)
	}
	return errors.Join(failures, saved.Boot.AddVIPs())
}

// loadedAlready reports whether a data path is loaded. If so, it tells the user that it stays unchanged.
func loadedAlready(env *ui.Env) bool {
	if _, err := active.ReadStatus(); err != nil {
		return false
	}
	fmt.Fprintln(env.Stdout, `The data path is loaded already, and stays as it is ("drover restore FILE" replaces what it has).`)
	return true
}

// A Runner runs a drover command in this process. words are its arguments, from one line of a file that
// `drover save --boot` wrote. It does nothing if words is nil.
type Runner func(env *ui.Env, words []string) error
