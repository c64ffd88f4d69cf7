package ui

import (
	"encoding/json"
	"io"

	"github.com/spf13/cobra"
)

// WithJSONFlag adds --json.
func WithJSONFlag(cmd *cobra.Command, asJSON *bool) *cobra.Command {
	cmd.Flags().BoolVar(asJSON, "json", false, "print JSON")
	return cmd
}

// WithResult makes cmd print what fetch returns: as JSON with --json, and by draw otherwise.
func WithResult[T any](
	env *Env,
	cmd *cobra.Command,
	fetch func(args []string) (T, error),
	draw func(*Printer, T) error,
) *cobra.Command {
	var asJSON bool
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		result, err := fetch(args)
		if err != nil {
			return err
		}

		if asJSON {
			return WriteJSON(env.Stdout, result)
		}

		return draw(NewPrinter(env), result)
	}

	return WithJSONFlag(cmd, &asJSON)
}

// WriteJSON writes a value as indented JSON, the form that --json prints.
func WriteJSON(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}
