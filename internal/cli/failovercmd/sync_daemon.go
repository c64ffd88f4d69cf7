package failovercmd

import (
	"context"
	"io"
	"log/slog"
	"log/syslog"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// newSyncDaemonCommand returns the hidden command that `ipvsadm --start-daemon` runs.
func newSyncDaemonCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "daemon CONFIGURATION",
		Short:  "Run the daemon that ipvsadm --start-daemon starts",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			host, err := syncdaemon.Here(pins.RunFolder())
			if err != nil {
				return err
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGTERM)
			defer stop()

			return host.Serve(args[0], func(d lvs.SyncDaemon, ready func()) error {
				return syncByIPVS(ctx, d, ready, slog.New(slog.NewTextHandler(systemLog(), nil)))
			})
		},
	}
}

// systemLog returns a writer to syslog, or io.Discard if syslog is not available.
func systemLog() io.Writer {
	if w, err := syslog.New(syslog.LOG_DAEMON|syslog.LOG_INFO, "drover-sync"); err == nil {
		return w
	}
	return io.Discard
}

// syncByIPVS runs a master or backup daemon of IPVS's sync protocol on this namespace's connection table.
func syncByIPVS(ctx context.Context, d lvs.SyncDaemon, ready func(), logger *slog.Logger) error {
	version, err := datapath.SyncVersion()
	if err != nil {
		return err
	}

	table := datapath.NewMirror()
	defer table.Close() //nolint:errcheck // the process ends

	return connsync.Run(ctx, d, connsync.Options{Table: table, Log: logger, Ready: ready, Version0: version == 0})
}
