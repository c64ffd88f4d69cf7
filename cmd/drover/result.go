package main

import (
	"encoding/json"
	"io"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// withJSONFlag adds --json.
func withJSONFlag(cmd *cobra.Command, asJSON *bool) *cobra.Command {
	cmd.Flags().BoolVar(asJSON, "json", false, "print JSON")
	return cmd
}

// withResult makes cmd print what fetch returns: as JSON with --json, and by draw otherwise.
func withResult[T any](env *environment, cmd *cobra.Command, fetch func(args []string) (T, error), draw func(*printer, T) error) *cobra.Command {
	var asJSON bool
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		result, err := fetch(args)
		if err != nil {
			return err
		}
		if asJSON {
			return writeJSON(env.stdout, result)
		}
		return draw(newPrinter(env), result)
	}
	return withJSONFlag(cmd, &asJSON)
}

// withListing is withResult for a list that the data path has.
func withListing[T any](env *environment, cmd *cobra.Command, op api.Operation[control.None, T], draw func(*printer, T) error) *cobra.Command {
	return withResult(env, cmd, func([]string) (T, error) { return call(cmd, env, op, control.None{}) }, draw)
}

// withSnapshot is withResult for the director's status. --json prints only what part returns.
func withSnapshot(env *environment, cmd *cobra.Command, part func(*status.Snapshot) any, draw func(*printer, *status.Snapshot) error) *cobra.Command {
	var s *status.Snapshot
	return withResult(env, cmd, func([]string) (_ any, err error) {
		if s, err = directorSnapshot(cmd.Context()); err != nil {
			return nil, err
		}
		return part(s), nil
	}, func(p *printer, _ any) error { return draw(p, s) })
}

func writeJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}
