package main

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// dataPath returns a handle that works through the director if one answers, and on the BPF maps otherwise.
func dataPath(cmd *cobra.Command, env *environment) *api.DataPath {
	d := &api.DataPath{Warn: func(text string) { fmt.Fprintf(env.stderr, "drover: warning: %s\n", text) }}
	d.Director, _ = directorClient()              // without a director, the data path reports any error
	d.Reason, _ = cmd.Flags().GetString("reason") // commands that only read have none
	return d
}

// withTable opens the data path directly, for commands that watch or check the kernel's state.
func withTable(change bool, f func(active.Table) error) error {
	return notLoaded(active.With(change, f))
}

// withReasonFlag adds --reason, which every command that changes the data path has.
func withReasonFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("reason", "", "reason, for the director's events and audit log")
	return cmd
}

// call runs an operation on the data path and returns its result.
func call[In, Out any](cmd *cobra.Command, env *environment, op api.Operation[In, Out], in In) (Out, error) {
	out, err := op.Call(cmd.Context(), dataPath(cmd, env), in)
	return out, withStatus(err)
}

// change runs an operation on the data path and discards its result.
func change[In, Out any](cmd *cobra.Command, env *environment, op api.Operation[In, Out], in In) error {
	_, err := call(cmd, env, op, in)
	return err
}

// changeOrLoad runs an API operation that changes the data path. If the data path isn't loaded, it loads it and tries again.
func changeOrLoad[In, Out any](cmd *cobra.Command, env *environment, op api.Operation[In, Out], in In) error {
	if err := change(cmd, env, op, in); refusalOf(err).Code != api.CodeNotLoaded {
		return err
	}
	if _, err := admin.Load(env.stderr, datapath.Options{}); err != nil {
		return err
	}
	return change(cmd, env, op, in)
}

// refusalOf returns the control.Error in err's chain, or the zero value.
func refusalOf(err error) control.Error {
	if e, ok := errors.AsType[*control.Error](err); ok {
		return *e
	}
	return control.Error{}
}

// withStatus makes an error about an invalid value exit with status 2.
func withStatus(err error) error {
	if refusalOf(err).Status == http.StatusBadRequest {
		return &exitError{status: 2, err: err}
	}
	return err
}

// asFlag rewords an error about an API field so that it names the flag: "at 9: ..." becomes "--at 9: ...".
func asFlag(field string, err error) error {
	if refusalOf(err).Field == field {
		return usageError("--%v", err)
	}
	return err
}
