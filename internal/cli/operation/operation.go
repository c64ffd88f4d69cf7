// Package operation runs a command's operations on the data path: through the director if one runs, and in this process
// otherwise.
package operation

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// DataPath returns a handle that works through the director if one answers, and on the BPF maps otherwise.
func DataPath(cmd *cobra.Command, env *ui.Env) *api.DataPath {
	d := &api.DataPath{Warn: func(text string) { fmt.Fprintf(env.Stderr, "drover: warning: %s\n", text) }}
	d.Director, _ = local.Director()              // without a director, the data path reports any error
	d.Reason, _ = cmd.Flags().GetString("reason") // commands that only read have none
	return d
}

// WithTable opens the data path directly, for commands that watch or check the kernel's state.
func WithTable(change bool, f func(active.Table) error) error {
	return ExplainNotLoaded(active.With(change, f))
}

// WithReasonFlag adds --reason, which every command that changes the data path has.
func WithReasonFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("reason", "", "reason, for the director's events and audit log")
	return cmd
}

// Call runs an operation on the data path and returns its result.
func Call[In, Out any](cmd *cobra.Command, env *ui.Env, op api.Operation[In, Out], in In) (Out, error) {
	out, err := op.Call(cmd.Context(), DataPath(cmd, env), in)
	return out, WithExitStatus(err)
}

// Change runs an operation on the data path and discards its result.
func Change[In, Out any](cmd *cobra.Command, env *ui.Env, op api.Operation[In, Out], in In) error {
	_, err := Call(cmd, env, op, in)
	return err
}

// ChangeOrLoad runs an API operation that changes the data path. If the data path isn't loaded, it
// loads it and tries again.
func ChangeOrLoad[In, Out any](cmd *cobra.Command, env *ui.Env, op api.Operation[In, Out], in In) error {
	if err := Change(cmd, env, op, in); RefusalOf(err).Code != api.CodeNotLoaded {
		return err
	}

	if _, err := admin.Load(env.Stderr, datapath.Options{}); err != nil {
		return err
	}

	return Change(cmd, env, op, in)
}

// RefusalOf returns the control.Error in err's chain, or the zero value.
func RefusalOf(err error) control.Error {
	if e, ok := errors.AsType[*control.Error](err); ok {
		return *e
	}
	return control.Error{}
}

// WithExitStatus makes an error about an invalid value exit with status 2.
func WithExitStatus(err error) error {
	if RefusalOf(err).Status == http.StatusBadRequest {
		return &exit.Error{Status: 2, Err: err}
	}
	return err
}

// AsFlag rewords an error about an API field so that it names the flag: "at 9: ..." becomes "--at 9: ...".
func AsFlag(field string, err error) error {
	if RefusalOf(err).Field == field {
		return usage.Errorf("--%v", err)
	}
	return err
}

// ExplainNotLoaded adds advice to datapath.ErrNotLoaded, and returns other errors unchanged.
func ExplainNotLoaded(err error) error {
	if errors.Is(err, datapath.ErrNotLoaded) {
		return fmt.Errorf(`%w in this network namespace ("drover datapath load" does it)`, err)
	}
	return err
}

// WithListing is ui.WithResult for a list that the data path has.
func WithListing[T any](
	env *ui.Env,
	cmd *cobra.Command,
	op api.Operation[control.None, T],
	draw func(*ui.Printer, T) error,
) *cobra.Command {
	return ui.WithResult(env, cmd, func([]string) (T, error) { return Call(cmd, env, op, control.None{}) }, draw)
}
