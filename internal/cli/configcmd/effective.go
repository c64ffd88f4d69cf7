package configcmd

import (
	"context"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/discovery"
)

// showEffective prints a file with the servers that the running director has found. Without a file,
// it takes the director's.
func showEffective(ctx context.Context, env *ui.Env, file, id string, asJSON bool) error {
	now, directorErr := local.DirectorStatus(ctx)
	if file == "" && directorErr == nil {
		file = now.Config
	} else if file == "" {
		file = conffile.Director
	}

	c, err := loadToShow(env, file, id)
	if err != nil {
		return err
	}

	if len(discoverconf.Of(c)) > 0 {
		if directorErr != nil {
			return directorErr
		}
		c = discovery.Merge(c, now.Discoveries)
	}

	if asJSON {
		return c.WriteJSON(env.Stdout)
	}

	statements, _, err := syntax.Read(file, syntax.Options{ID: id})
	if err != nil {
		return &exit.Error{Status: config.StatusUnreadable, Err: err}
	}

	return c.WriteEffective(env.Stdout, statements)
}
