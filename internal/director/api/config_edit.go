package api

import (
	"context"
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/net/control"
)

// maxConfigRequest limits a request that holds a configuration, in bytes. It allows for JSON escaping.
const maxConfigRequest = 16 << 20

func (s *Server) editRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/config/text",
			Name:    "getConfigText",
			Role:    control.Administrator,
			Summary: "Show the configuration file, or an earlier version, with placeholders for its secrets",
		}, func(_ context.Context, q VersionQuery) (*configfile.ConfigText, error) {
			return orConflict(s.Editor.Text(q.Version))
		}),
		control.Typed(control.Op{
			Pattern: "GET /v1/config/history",
			Name:    "getConfigHistory",
			Role:    control.Reader,
			Summary: "List the last versions of the configuration file",
		}, func(context.Context, control.None) (*configfile.ConfigHistory, error) {
			return orConflict(s.Editor.History())
		}),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/apply",
			Name:    "applyConfig",
			Role:    control.Administrator,
			Secret:  true,
			Limit:   maxConfigRequest,
			Summary: "Write a text into the configuration file and put it in force",
		}, s.applyConfig),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/confirm",
			Name:    "confirmConfig",
			Role:    control.Administrator,
			Summary: "Keep a version that waits for confirmation",
		}, s.confirmConfig),
		control.Typed(control.Op{
			Pattern: "POST /v1/config/rollback",
			Name:    "rollbackConfig",
			Role:    control.Administrator,
			Summary: "Roll back a version that waits for confirmation",
		}, s.rollbackConfig),
	}
}

// orConflict turns an error that is not yet an API error, such as a full disk, into a 409 Conflict.
func orConflict[T any](answer T, err error) (T, error) {
	if err != nil && !errors.As(err, new(*Error)) {
		return answer, control.Conflict("%v", err)
	}
	return answer, err
}

// A VersionQuery selects a version of the configuration file.
type VersionQuery struct {
	Version int `json:"version,omitempty"` // by default, the current file
}

// An ApplyRequest replaces the configuration file.
type ApplyRequest struct {
	Draft
	Version int `json:"version"` // the version that you edited; 409 if the file has changed since
	// Roll back unless the change is confirmed within this time.
	ConfirmSeconds int    `json:"confirm_seconds,omitempty" jsonschema:"minimum=0,maximum=86400"`
	Reason         string `json:"reason,omitempty"`
	// Change only this director, although it shares its configuration. That counts as an edit by hand.
	Local bool `json:"local,omitempty"`
}

// MaxConfirmTimeout is the longest time that an applied configuration may wait for its confirmation.
const MaxConfirmTimeout = 24 * time.Hour

func (s *Server) applyConfig(ctx context.Context, r ApplyRequest) (*configfile.ConfigState, error) {
	if most := int(MaxConfirmTimeout.Seconds()); r.ConfirmSeconds < 0 || r.ConfirmSeconds > most {
		return nil, control.Invalid("confirm_seconds", "confirm_seconds %d: expected 0 to %d", r.ConfirmSeconds, most)
	}

	apply := s.Editor.Apply
	if !r.Local {
		apply = s.Shared.Apply
	}

	state, err := apply(ctx, control.CallerOf(ctx), r.Text, r.Version, time.Duration(r.ConfirmSeconds)*time.Second)
	if err == nil {
		control.Did(ctx, "applied version %d of the configuration", state.Version)
	}

	return orConflict(state, err)
}

// A Decision names the unconfirmed configuration version to confirm or roll back.
type Decision struct {
	Version int    `json:"version"` // the version that is waiting for confirmation
	Reason  string `json:"reason,omitempty"`
}

func (s *Server) confirmConfig(ctx context.Context, d Decision) (*configfile.ConfigState, error) {
	state, err := s.Shared.Confirm(ctx, control.CallerOf(ctx), d.Version)
	if err == nil {
		control.Did(ctx, "confirmed version %d of the configuration", d.Version)
	}
	return orConflict(state, err)
}

func (s *Server) rollbackConfig(ctx context.Context, d Decision) (*configfile.ConfigState, error) {
	state, err := s.Shared.Rollback(ctx, control.CallerOf(ctx), d.Version)
	if err == nil {
		control.Did(ctx, "rolled back version %d of the configuration", d.Version)
	}
	return orConflict(state, err)
}
