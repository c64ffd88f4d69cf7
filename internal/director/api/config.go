package api

import (
	"context"
	"net/http"

	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) configRoutes() []control.Route {
	return []control.Route{
		control.Raw[control.None, map[string]any](control.Op{
			Pattern: "GET /v1/config",
			Name:    "getConfig",
			Role:    control.Reader,
			Summary: `Show the configuration in force as "drover config show --json" does, without its secrets`,
		}, "application/json", s.getConfig),
		control.Typed(control.Op{
			Pattern: "POST /v1/reload",
			Name:    "reloadConfig",
			Role:    control.Administrator,
			Summary: "Read the configuration file again",
		}, s.reload),
	}
}

func (s *Server) getConfig(w http.ResponseWriter, r *http.Request, _ control.None) error {
	c, err := s.Director.Config(r.Context())
	if err != nil {
		return err
	}

	w.Header().Set("Content-Type", "application/json")
	_ = c.Masked().WriteJSON(w) // fails only if the client has gone
	return nil
}

func (s *Server) reload(ctx context.Context, none control.None) (control.None, error) {
	if err := s.Director.Reload(ctx, causeOf(ctx)); err != nil {
		return none, control.Refuse(http.StatusUnprocessableEntity, err.Error())
	}
	control.Did(ctx, "reloaded the configuration")
	return none, nil
}
