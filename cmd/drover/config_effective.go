package main

import (
	"context"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/discoverconf"
)

// showEffective prints a file with the servers that the running director has found. Without a file, it takes the director's.
func showEffective(ctx context.Context, env *environment, file, id string, asJSON bool) error {
	now, askErr := directorSnapshot(ctx)
	if file == "" && askErr == nil {
		file = now.Config
	} else if file == "" {
		file = defaultConfig
	}
	c, err := loadToShow(env, file, id)
	if err != nil {
		return err
	}
	if len(discoverconf.Of(c)) > 0 {
		if askErr != nil {
			return askErr
		}
		c = discovery.Merge(c, now.Discoveries)
	}
	if asJSON {
		return c.WriteJSON(env.stdout)
	}
	statements, _, err := syntax.Read(file, syntax.Options{ID: id})
	if err != nil {
		return &exitError{config.StatusUnreadable, err}
	}
	return c.WriteEffective(env.stdout, statements)
}
