package failovercmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// newSyncCommand returns `drover sync`, which shows whether the directors' connection tables are in sync.
func newSyncCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "sync",
		Short: "Show whether the directors know each other's connections",
		Long: `Show whether the directors know each other's connections, so that these survive
a failover. Directors tell each other by connection_sync, Drover's own protocol,
or by that of IPVS (lvs_sync_daemon, or ipvsadm --start-daemon).`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			host, err := syncdaemon.Here(pins.RunFolder())
			if err != nil {
				return err
			}

			daemons, err := host.Daemons()
			if err != nil {
				return err
			}

			s, err := local.DirectorStatus(cmd.Context())
			if err != nil && len(daemons) == 0 {
				return err
			}

			var sync *status.SyncStatus
			if err == nil {
				sync = s.Sync
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, struct {
					Director *status.SyncStatus `json:"director"`
					Daemons  []lvs.SyncDaemon   `json:"daemons"`
				}{sync, daemons})
			}

			return drawSync(ui.NewPrinter(env), time.Now(), sync, daemons)
		},
	}

	cmd.AddCommand(newSyncDaemonCommand())
	return ui.WithJSONFlag(cmd, &asJSON)
}

func drawSync(p *ui.Printer, now time.Time, s *status.SyncStatus, daemons []lvs.SyncDaemon) error {
	for _, d := range daemons {
		if err := p.Printf("%s sync daemon of ipvsadm on %s, syncid %d\n", d.Role, d.Interface, d.SyncID); err != nil {
			return err
		}
	}

	if s == nil {
		if len(daemons) > 0 {
			return nil
		}
		return p.Printf("%s: a failover ends all connections; to keep them, set connection_sync in drover { } of the configuration\n",
			p.Styled(ui.Yellow, "No connection sync"))
	}

	if len(s.Daemons) == 0 || len(s.Peers) > 0 {
		if err := drawPeers(p, now, s); err != nil {
			return err
		}
	}

	for _, d := range s.Daemons {
		if err := p.Printf("%s of IPVS's protocol: %s\n", d.Role, countersText(d.Counters)); err != nil {
			return err
		}
	}

	return nil
}

func drawPeers(p *ui.Printer, now time.Time, s *status.SyncStatus) error {
	state := p.Styled(ui.Green, "in step")
	if !s.Synced {
		state = p.Styled(ui.Yellow, "not in step yet")
	}

	if err := p.Printf("This director is %s, with %s\n", state, human.Count(s.Connections, "connection")); err != nil {
		return err
	}

	if s.Stranded > 0 {
		stranded := human.Count(s.Stranded, "connection")
		if err := p.Printf("It lacks the real server of %s\n", p.Styled(ui.Yellow, stranded)); err != nil {
			return err
		}
	}

	if len(s.Peers) == 0 {
		return p.Printf("No messages arrive from another director\n")
	}

	rows := [][]ui.Cell{ui.Header("DIRECTOR", "FOR", "CONNECTIONS", "WE HAVE ITS", "IT HAS OURS", "WE LAG", "IT LAGS")}
	for _, o := range s.Peers {
		rows = append(rows, []ui.Cell{
			{Text: o.Address.String(), Style: ui.Bold},
			{Text: human.Duration(now.Sub(o.Since))},
			{Text: fmt.Sprint(o.Connections), Right: true},
			yesNo(o.Synced), yesNo(o.HasOurs),
			{Text: lagText(o.Behind)},
			{Text: lagText(o.Lag)},
		})
	}

	return p.Table(rows)
}

func yesNo(yes bool) ui.Cell {
	if yes {
		return ui.Cell{Text: "yes", Style: ui.Green}
	}
	return ui.Cell{Text: "not yet", Style: ui.Yellow}
}

func lagText(l status.SyncLag) string {
	if l.Datagrams == 0 {
		return "-"
	}
	return time.Duration(l.Seconds * float64(time.Second)).Round(time.Millisecond).String()
}

// countersText formats the counters that are not zero, sorted by name.
func countersText(counters map[string]uint64) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(counters)) {
		if n := counters[name]; n > 0 {
			all = append(all, fmt.Sprintf("%s %d", strings.ReplaceAll(name, "_", " "), n))
		}
	}

	return strings.Join(all, ", ")
}
