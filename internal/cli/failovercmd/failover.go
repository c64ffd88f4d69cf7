package failovercmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newFailoverCommand returns `drover failover`, which moves a virtual router to the other director, or takes it back.
func newFailoverCommand(env *ui.Env) *cobra.Command {
	var r api.FailoverRequest
	var lasts time.Duration
	cmd := &cobra.Command{
		Use:   "failover INSTANCE",
		Short: "Move a virtual router to the other director, or take it back",
		Long: `Let the other director take over a virtual router and its sync group. Run this
on the MASTER. It steps down and stays BACKUP, whatever its priority, until
--for is over or you use --back. If the other director fails in the meantime,
this one takes over again. It also does so, and reports it, if no other director
takes over at once. A restart of the director ends the failover.

Known obstacles are reported first, and then nothing is moved. --force moves the
virtual router anyway.`,
		Example: `  drover failover VI_1 --for 2h
  drover failover VI_1 --back`,
		Args: usage.ExactArgs("INSTANCE", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if lasts < 0 || r.Back && lasts > 0 {
				return usage.Errorf("--for %v: expected a positive time, such as 2h, and no --back", lasts)
			}

			r.Instance = args[0]
			if lasts > 0 {
				r.Until = time.Now().Add(lasts)
			}

			client, err := local.Director()
			if err != nil {
				return err
			}

			moved, err := client.Failover(cmd.Context(), r)
			if err != nil {
				return err
			}

			who := moved.Master.String()
			if r.Back {
				who = "this director"
			}

			_, err = fmt.Fprintf(env.Stdout, "%s: %s is MASTER, after %v\n",
				r.Instance, who, moved.Took.Round(time.Millisecond))
			if err == nil && !r.Back {
				_, err = fmt.Fprintf(env.Stdout, "this director %s\n", handoverText(time.Now(), r.Until))
			}

			return err
		},
	}

	cmd.Flags().Var(units.Duration(&lasts, 0), "for",
		"how long this director stays BACKUP, such as 2h (default: until --back)")
	cmd.Flags().BoolVar(&r.Back, "back", false, "take the virtual router back")
	cmd.Flags().BoolVar(&r.Force, "force", false, "move it despite known obstacles")
	cmd.Flags().StringVar(&r.Reason, "reason", "", "reason, shown by drover changes")

	return cmd
}

// handoverText describes how long this director stays BACKUP after `drover failover`.
func handoverText(now, until time.Time) string {
	if until.IsZero() {
		return "stays BACKUP until drover failover --back"
	}

	// human.Duration rounds down, and would turn 2h into 1h after a second.
	left := until.Sub(now)
	for _, unit := range []time.Duration{time.Second, time.Minute, time.Hour} {
		if left >= unit {
			left = left.Round(unit)
		}
	}

	return "stays BACKUP for " + human.Duration(left)
}
