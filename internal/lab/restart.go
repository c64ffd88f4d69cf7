package lab

import (
	"context"
	"fmt"
)

// Listen restarts the built-in server of a real server on these TCP addresses, such as ":8080". Without addresses, it
// listens on its default ports.
func (l *Lab) Listen(ctx context.Context, node string, addresses ...string) error {
	if l.Config.Server != Builtin {
		return fmt.Errorf("%w: server %q: expected %s", ErrConfig, l.Config.Server, Builtin)
	}

	return l.changeServer(node, func() error {
		if err := l.stopProcesses(ctx, node); err != nil {
			return err
		}
		return l.startBuiltinOn(ctx, node, addresses)
	})
}

// StartNeighbour runs `drover director` with this file on the router, as another cluster on the directors' network.
func (l *Lab) StartNeighbour(ctx context.Context, file string) error {
	return l.locked(func() error { return l.startDirectorWith(ctx, Gate, file) })
}

// StopNeighbour undoes StartNeighbour. It returns nil if no neighbour runs.
func (l *Lab) StopNeighbour(ctx context.Context) error {
	return l.locked(func() error {
		if err := l.stopProcesses(ctx, Gate); err != nil {
			return err
		}
		return l.Do(Gate, unloadDataPath)
	})
}
