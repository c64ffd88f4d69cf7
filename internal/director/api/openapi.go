package api

import (
	_ "embed"
	"io"
	"net/http"

	"github.com/drover-lvs/drover/internal/net/control"
)

//go:generate go run ../../../test/api/describe

// Description describes the API in OpenAPI 3.1.
//
//go:embed openapi.json
var Description string

func descriptionRoutes() []control.Route {
	return []control.Route{control.Raw[control.None, map[string]any](control.Op{
		Pattern: "GET /v1/openapi.json",
		Name:    "getDescription",
		Role:    control.Reader,
		Summary: "Show this description",
	}, "application/json", func(w http.ResponseWriter, _ *http.Request, _ control.None) error {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, Description) // fails only if the client has gone
		return nil
	})}
}
