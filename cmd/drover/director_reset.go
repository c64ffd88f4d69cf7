package main

import (
	"context"
	"log/slog"
	"net/netip"

	"github.com/drover-lvs/drover/internal/drain"
	"github.com/drover-lvs/drover/internal/lvs"
)

// resetInBackground is the director's Options.Reset.
func resetInBackground(ctx context.Context, logger *slog.Logger) func(lvs.ServiceKey, netip.AddrPort) {
	return func(service lvs.ServiceKey, server netip.AddrPort) {
		go func() {
			if err := drain.Reset(ctx, service, server); err != nil {
				logger.Error("can't reset the connections of a database server", "server", server, "error", err)
			}
		}()
	}
}
