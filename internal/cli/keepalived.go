package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/directorcmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/director"
)

// keepalivedVersion is the text of "keepalived -v". Exporters take the version from the second
// word, to choose the format of the dumps. Some use the JSON dump only if they find --enable-json.
const keepalivedVersion = `Keepalived v2.2.7 compatible: this is Drover %s, not keepalived

Drover writes the dumps of keepalived with --enable-json.
`

// runKeepalived answers what exporters and scripts ask the program keepalived: -v, --signum and -t.
// It runs a director only after the word "director", which lets a unit name the process keepalived.
// Other calls fail, because their caller expects a daemon that forks.
func runKeepalived(env *ui.Env, args []string) int {
	flags := pflag.NewFlagSet("keepalived", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.AddFlagSet(directorcmd.DaemonCommand(env).Flags())

	wantsVersion := flags.BoolP("version", "v", false, "")
	function := flags.String("signum", "", "")
	err := flags.Parse(args)
	switch {
	case len(args) > 0 && args[0] == "director":
		return Run(env, slices.Concat([]string{"drover"}, args))

	case err != nil:
		fmt.Fprintf(env.Stderr, "keepalived: %v\n", err)

	case *wantsVersion:
		fmt.Fprintf(env.Stderr, keepalivedVersion, version.String())
		return 0

	case flags.Changed("signum"):
		number, ok := director.Signals[*function]
		if !ok {
			fmt.Fprintf(env.Stderr,
				"keepalived: --signum %q: expected STOP, RELOAD, DATA, STATS, STATS_CLEAR or JSON\n", *function)
			return 1
		}

		fmt.Fprintln(env.Stdout, int(number))
		return 0

	case flags.Changed("config-test"):
		return Run(env, slices.Concat([]string{"drover", "director"}, args))
	}

	fmt.Fprintln(env.Stderr, "keepalived: this is Drover, which answers only -v, --signum and -t by this name.\n"+
		`Start the director with "systemctl start drover".`)
	return 2
}
