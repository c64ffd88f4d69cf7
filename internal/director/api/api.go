// Package api implements the director's API: JSON over HTTP on a Unix socket, for drover's commands
// and for other clients, and metrics for Prometheus. openapi.json describes it.
package api

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Server serves the API of one director.
type Server struct {
	Director *daemon.Director
	Pools    Pools
	Routers  Routers
	Parts    []control.Route // routes that the director's parts handle themselves
	Version  string          // of the program
	Auditor  *Auditor        // optional
	Editor   *configfile.Editor
	Shared   Shared                 // applies, confirms and rolls back texts
	Changes  *Changes               // if nil, changes are not recorded
	Grants   func() []control.Grant // if nil, only root may make changes
	// Preflight returns an error if no other director could take over a virtual router now. It may be nil if nothing is
	// known about the others; VRRP alone can't tell, because a BACKUP sends no adverts.
	Preflight func(ctx context.Context, instance string) error
}

// Routes returns all routes of the API. It works on a zero Server, because the OpenAPI description
// is generated from it.
func (s *Server) Routes() []control.Route {
	return slices.Concat(
		descriptionRoutes(),
		s.statusRoutes(),
		s.checkRoutes(),
		s.overrideRoutes(),
		s.dataPathRoutes(),
		s.failoverRoutes(),
		s.configRoutes(),
		s.draftRoutes(),
		s.editRoutes(),
		s.changeRoutes(),
		s.Parts,
	)
}

// Handler returns the handler for all routes. It authorizes requests by the peer credentials that
// control.Serve provides.
func (s *Server) Handler() http.Handler {
	gate := control.Gate{Routes: s.Routes(), Fail: translate, Grants: s.Grants}
	if s.Changes != nil {
		gate.Record = s.Changes.Record
	}
	return gate.Handler()
}

// An Error is the API's response to a request that was refused or failed.
type Error = control.Error

// translate maps the director's errors to API errors with an HTTP status and a field. It returns
// nil for any other error.
func translate(err error) *Error {
	switch {
	case errors.Is(err, status.ErrNoServer):
		return control.NotFound("real_server", "%v", err)
	case errors.Is(err, status.ErrNoVirtualServer):
		return control.NotFound("virtual_server", "%v", err)
	case errors.Is(err, status.ErrNoInstance):
		return control.NotFound("instance", "%v", err)
	case errors.Is(err, status.ErrEnded):
		return control.Refuse(http.StatusServiceUnavailable, err.Error())
	}

	return nil
}
