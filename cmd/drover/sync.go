package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// newSyncCommand returns `drover sync`, which shows whether the directors' connection tables are in sync.
func newSyncCommand(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "sync",
		Short: "Show whether the directors know each other's connections",
		Long: `Show whether the directors know each other's connections, so that these survive
a failover. Directors tell each other by connection_sync, Drover's own protocol,
or by that of IPVS (lvs_sync_daemon, or ipvsadm --start-daemon).`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			host, err := syncdaemon.Here(pins.RunFolder())
			if err != nil {
				return err
			}
			daemons, err := host.Daemons()
			if err != nil {
				return err
			}
			s, err := directorSnapshot(cmd.Context())
			if err != nil && len(daemons) == 0 {
				return err
			}
			var sync *status.SyncStatus
			if err == nil {
				sync = s.Sync
			}
			if asJSON {
				return writeJSON(env.stdout, struct {
					Director *status.SyncStatus `json:"director"`
					Daemons  []lvs.SyncDaemon   `json:"daemons"`
				}{sync, daemons})
			}
			return drawSync(newPrinter(env), time.Now(), sync, daemons)
		},
	}
	cmd.AddCommand(newSyncDaemonCommand())
	return withJSONFlag(cmd, &asJSON)
}

func drawSync(p *printer, now time.Time, s *status.SyncStatus, daemons []lvs.SyncDaemon) error {
	for _, d := range daemons {
		if err := p.printf("%s sync daemon of ipvsadm on %s, syncid %d\n", d.Role, d.Interface, d.SyncID); err != nil {
			return err
		}
	}
	if s == nil {
		if len(daemons) > 0 {
			return nil
		}
		return p.printf("%s: a failover ends all connections; to keep them, set connection_sync in drover { } of the configuration\n", p.in(yellow, "No connection sync"))
	}
	if len(s.Daemons) == 0 || len(s.Peers) > 0 {
		if err := drawPeers(p, now, s); err != nil {
			return err
		}
	}
	for _, d := range s.Daemons {
		if err := p.printf("%s of IPVS's protocol: %s\n", d.Role, countersText(d.Counters)); err != nil {
			return err
		}
	}
	return nil
}

func drawPeers(p *printer, now time.Time, s *status.SyncStatus) error {
	state := p.in(green, "in step")
	if !s.Synced {
		state = p.in(yellow, "not in step yet")
	}
	if err := p.printf("This director is %s, with %s\n", state, plural(s.Connections, "connection")); err != nil {
		return err
	}
	if s.Stranded > 0 {
		if err := p.printf("It lacks the real server of %s\n", p.in(yellow, plural(s.Stranded, "connection"))); err != nil {
			return err
		}
	}
	if len(s.Peers) == 0 {
		return p.printf("No messages arrive from another director\n")
	}
	rows := [][]cell{header("DIRECTOR", "FOR", "CONNECTIONS", "WE HAVE ITS", "IT HAS OURS", "WE LAG", "IT LAGS")}
	for _, o := range s.Peers {
		rows = append(rows, []cell{
			{text: o.Address.String(), style: bold},
			{text: shortDuration(now.Sub(o.Since))},
			{text: fmt.Sprint(o.Connections), right: true},
			yesNo(o.Synced), yesNo(o.HasOurs),
			{text: lagText(o.Behind)},
			{text: lagText(o.Lag)},
		})
	}
	return p.table(rows)
}

func yesNo(yes bool) cell {
	if yes {
		return cell{text: "yes", style: green}
	}
	return cell{text: "not yet", style: yellow}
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
