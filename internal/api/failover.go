package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/control"
	"github.com/drover-lvs/drover/internal/status"
)

// FailoverRequest moves a virtual router to another director, or takes it back.
type FailoverRequest struct {
	Instance string    `json:"instance"`
	Until    time.Time `json:"until,omitzero"` // this director stands back until then; zero: until it takes back
	Back     bool      `json:"back,omitempty"`
	Force    bool      `json:"force,omitempty"` // whatever the preflight says
}

func (s *Server) postFailover(w http.ResponseWriter, r *http.Request) error {
	var f FailoverRequest
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<16))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&f); err != nil {
		return control.Refuse(http.StatusBadRequest, "expected a failover as JSON: "+err.Error())
	}
	if f.Instance == "" {
		return control.Refuse(http.StatusBadRequest, "expected a virtual router in instance")
	}
	if !f.Force {
		if err := s.preflight(r.Context(), &f); err != nil {
			return control.Refuse(http.StatusConflict, err.Error())
		}
	}
	by := control.PeerOf(r.Context()).Name()
	var moved *status.Move
	var err error
	if f.Back {
		moved, err = s.Director.TakeBack(r.Context(), f.Instance, by)
	} else {
		moved, err = s.Director.GiveUp(r.Context(), f.Instance, f.Until, by)
	}
	if errors.Is(err, status.ErrNoInstance) {
		return err
	}
	if err != nil {
		return control.Refuse(http.StatusConflict, err.Error())
	}
	control.Answer(w, http.StatusOK, moved)
	return nil
}

// preflight says why who is to be MASTER could not serve.
func (s *Server) preflight(ctx context.Context, f *FailoverRequest) error {
	if !f.Back {
		if s.Preflight == nil {
			return nil
		}
		return s.Preflight(ctx, f.Instance)
	}
	snapshot, err := s.Director.Snapshot(ctx)
	if err != nil {
		return err
	}
	for i := range snapshot.VirtualServers {
		if v := &snapshot.VirtualServers[i]; !v.Quorum {
			return fmt.Errorf("%s has no quorum here: this director could not serve it", v.Name)
		}
	}
	return nil
}
