package consolecmd

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/console"
)

func newSetupCommand(env *ui.Env) *cobra.Command {
	var state string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "setup",
		Short: "Print the set-up token and the certificate's fingerprint",
		Long: `Print what your first visit needs: the token that creates the first
administrator, and the SHA-256 fingerprint of the certificate. The token works
once. After an hour, this command prints a new one.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			info, err := console.NewShell(state).Setup(cmd.Context())
			if err != nil {
				return consoleError(err)
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, info)
			}

			return PrintSetup(env.Stdout, info.Token, info.Fingerprint)
		},
	}

	consoleStateFlag(cmd, &state)
	return ui.WithJSONFlag(cmd, &asJSON)
}

// PrintSetup prints a console's set-up token, and the fingerprint of its certificate.
func PrintSetup(w io.Writer, token, fingerprint string) error {
	if token == "" {
		token = "already used: log in with your password"
	}

	half := (len(fingerprint) + 1) / 2
	_, err := fmt.Fprintf(w, "Set-up token  %s\nFingerprint   %s\n              %s\n",
		token, fingerprint[:half], fingerprint[half:])
	return err
}

func newPasswordCommand(env *ui.Env) *cobra.Command {
	var state string
	var reset console.Reset
	cmd := &cobra.Command{
		Use:   "password USER",
		Short: "Give a user who can't log in a new password",
		Long: `Give a user of the console a new random password, print it, and end the user's
sessions. The first login with it works even while login limits apply.`,
		Args: usage.ExactArgs("USER", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			reset.User = args[0]

			password, err := console.NewShell(state).Reset(cmd.Context(), reset)
			if err != nil {
				return consoleError(err)
			}

			_, err = fmt.Fprintln(env.Stdout, password)
			return err
		},
	}

	consoleStateFlag(cmd, &state)
	cmd.Flags().BoolVar(&reset.TOTP, "reset-totp", false, "also turn two-factor login off, for a lost phone")
	return cmd
}

func consoleError(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return errors.New("only root may do this: use sudo")
	}
	return err
}
