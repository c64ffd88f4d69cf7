// Package local finds what this network namespace has: the director, the agent, the proxies, and the host's addresses.
package local

import (
	"context"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
)

// Director returns a client of the director in this network namespace.
func Director() (*api.Client, error) {
	socket, err := director.RunFile(".sock")
	if err != nil {
		return nil, err
	}
	return api.NewClient(socket), nil
}

// DirectorStatus fetches the status of the running director.
func DirectorStatus(ctx context.Context) (*status.Snapshot, error) {
	client, err := Director()
	if err != nil {
		return nil, err
	}
	return client.Status(ctx)
}
