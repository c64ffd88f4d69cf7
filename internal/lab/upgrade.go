package lab

import (
	"context"
	"fmt"
	"slices"
)

// Upgrade restarts a director and its console from another drover executable (program), as a package upgrade does. The
// agents, and commands that are run in the nodes, keep using the old executable.
func (l *Lab) Upgrade(ctx context.Context, director, program string) error {
	if err := l.StopServer(ctx, director); err != nil {
		return err
	}

	return l.changeServer(director, func() error {
		l.Config.Program = program
		if err := l.startDirector(ctx, director); err != nil {
			return err
		}

		at := slices.IndexFunc(l.helpers, func(h helper) bool { return h.Node == director && h.Job == "console" })
		if at < 0 {
			return nil
		}

		if err := l.helpers[at].stop(); err != nil {
			return fmt.Errorf("stop the console of %s: %w", director, err)
		}

		l.helpers = slices.Delete(l.helpers, at, at+1)
		return l.startConsole(ctx, director)
	})
}
