package director

import (
	"context"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
)

// NewEditor returns an editor for the loader's configuration file, and rolls back any change that the previous director
// left unconfirmed. Call it before the loader's Begin.
func NewEditor(loader *configfile.Loader, getenv func(string) string) (*configfile.Editor, error) {
	state, err := stateFile(getenv("STATE_DIRECTORY"))
	if err != nil {
		return nil, err
	}

	socket, err := RunFile(".sock")
	if err != nil {
		return nil, err
	}

	e := &configfile.Editor{Loader: loader, Folder: besideState(state.Path, changesSuffix)}
	e.ReloadOthers = func(ctx context.Context, by control.Caller) error {
		ctx = control.WithReason(ctx, strings.TrimSuffix(by.Name+" changed the file: "+by.Reason, ": "))
		return proxy.ReloadReaders(ctx, proxy.Places{Getenv: getenv, UID: os.Geteuid()}.Find(), loader.File)
	}

	if c, err := net.DialTimeout("unix", socket, time.Second); err == nil {
		return e, c.Close() // a director is still running, which Run will report
	}

	if err := adoptChanges(state); err != nil {
		loader.Log.Error("the earlier versions and audit trail are not shown: move their folder by hand",
			"to", e.Folder, "error", err)
	}

	e.Recover()
	return e, nil
}

// allowChanges connects the API server to its access roles, its audit log and the configuration editor.
func allowChanges(s *api.Server, o *Options, socket string) {
	p := daemon.Add(s.Director, "api", &apiPart{editor: o.Editor, access: control.Access{Socket: socket}, log: o.Log})
	s.Editor = o.Editor
	s.Changes = api.NewChanges(o.Editor.Folder, s.Director.Emit)
	s.Grants = p.access.Grants
	o.Editor.Reload = func(ctx context.Context, by control.Caller) error {
		return s.Director.Reload(ctx, status.Cause{By: by.Name, From: by.From, Reason: by.Reason})
	}

	o.Editor.Record = func(c control.Change) {
		s.Changes.Record(c)

		if c.Error != "" {
			s.Director.Emit(status.Event{
				Kind:    status.KindReload,
				State:   "REFUSED",
				Level:   slog.LevelError,
				Message: "The unconfirmed configuration was not rolled back",
				Reason:  c.Error,
			})
		}
	}
}

// An apiPart applies the configured API roles, and rolls back configuration changes that are not confirmed in time.
type apiPart struct {
	editor *configfile.Editor
	access control.Access
	log    *slog.Logger
}

func (p *apiPart) Set(c *config.Config) {
	var grants []control.Grant
	for _, a := range c.Drover.Access {
		g := control.Grant{ID: a.ID, Group: a.Group, Delegate: a.Delegate}
		if g.Role.UnmarshalText([]byte(a.Role)) == nil {
			grants = append(grants, g)
		}
	}

	if err := p.access.Set(grants); err != nil {
		p.log.Error("api_user and api_group can't connect: give them access to the socket with chgrp", "error", err)
	}
}

func (p *apiPart) Run(ctx context.Context) error {
	p.editor.Run(ctx)
	return nil
}

func (*apiPart) Status() any { return nil }
