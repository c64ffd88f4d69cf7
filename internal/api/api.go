// Package api is the director's door to other programs: JSON over HTTP on a Unix socket, for the commands and for
// whoever writes their own, and metrics for Prometheus. openapi.json describes it.
package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/control"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/status"
)

// A Server answers for one director.
type Server struct {
	Director *director.Director
	Version  string   // of the program
	Auditor  *Auditor // nil: there is none
	// Preflight says why no other director could take a virtual router over now; nil: nothing is known of others, as a BACKUP sends
	// no adverts.
	Preflight func(ctx context.Context, instance string) error
}

// Handler answers every route. It goes by the peer that control.Serve has found out.
func (s *Server) Handler() http.Handler {
	return control.Handler(s.routes(), func(err error) *Error {
		switch {
		case errors.Is(err, status.ErrNoServer), errors.Is(err, status.ErrNoVirtualServer), errors.Is(err, status.ErrNoInstance):
			return control.Refuse(http.StatusNotFound, err.Error())
		case errors.Is(err, status.ErrEnded):
			return control.Refuse(http.StatusServiceUnavailable, err.Error())
		}
		return nil
	})
}

func (s *Server) routes() []control.Route {
	return []control.Route{
		{Pattern: "GET /v1/status", Handle: s.getStatus},
		{Pattern: "GET /v1/config", Handle: s.getConfig},
		{Pattern: "GET /v1/events", Handle: s.getEvents},
		{Pattern: "PUT /v1/override", Change: true, Handle: s.putOverride},
		{Pattern: "POST /v1/reload", Change: true, Handle: s.postReload},
		{Pattern: "POST /v1/failover", Change: true, Handle: s.postFailover},
		{Pattern: "GET /metrics", Handle: s.getMetrics},
	}
}

// An Error is an answer that is not what was asked for.
type Error = control.Error

func (s *Server) getStatus(w http.ResponseWriter, r *http.Request) error {
	snapshot, err := s.Director.Snapshot(r.Context())
	if err != nil {
		return err
	}
	control.Answer(w, http.StatusOK, snapshot)
	return nil
}

func (s *Server) getConfig(w http.ResponseWriter, r *http.Request) error {
	c, err := s.Director.Config(r.Context())
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	_ = c.Masked().WriteJSON(w) // a client that is gone misses nothing
	return nil
}

// longestWait is how long a request for events that have not happened is kept open.
const longestWait = 30 * time.Second

func (s *Server) getEvents(w http.ResponseWriter, r *http.Request) error {
	after, err := number(r.FormValue("after"))
	if err != nil {
		return control.Refuse(http.StatusBadRequest, "after: expected the seq of an event")
	}
	wait := r.FormValue("wait") == "true"
	if wait {
		ctx, cancel := context.WithTimeout(r.Context(), longestWait)
		defer cancel()
		r = r.WithContext(ctx)
	}
	events, err := s.Director.Events(r.Context(), after, wait)
	if err != nil {
		return err
	}
	if events == nil {
		events = []status.Event{}
	}
	control.Answer(w, http.StatusOK, events)
	return nil
}

func number(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	return strconv.ParseUint(text, 10, 64)
}

// OverrideRequest sets or clears overrides. What is null stays as it is.
type OverrideRequest struct {
	status.ServerQuery
	Disabled *bool     `json:"disabled,omitempty"`
	Weight   *int32    `json:"weight,omitempty"`
	Clear    bool      `json:"clear,omitempty"` // of all that was said before
	Reason   string    `json:"reason,omitempty"`
	Until    time.Time `json:"until,omitzero"`
}

func (s *Server) putOverride(w http.ResponseWriter, r *http.Request) error {
	var o OverrideRequest
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<16))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&o); err != nil {
		return control.Refuse(http.StatusBadRequest, "expected an override as JSON: "+err.Error())
	}
	if o.RealServer == "" {
		return control.Refuse(http.StatusBadRequest, "expected a server in real_server")
	}
	if o.Weight != nil && (*o.Weight < 0 || *o.Weight > 65535) {
		return control.Refuse(http.StatusBadRequest, fmt.Sprintf("weight %d: expected 0 to 65535", *o.Weight))
	}
	by := control.PeerOf(r.Context()).Name()
	servers, err := s.Director.Set(r.Context(), o.ServerQuery, func(was status.Override) status.Override {
		if o.Clear {
			was = status.Override{}
		}
		if o.Disabled != nil {
			was.Disabled = *o.Disabled
		}
		if o.Weight != nil {
			was.Weight = o.Weight
		}
		was.Reason, was.By, was.Until = o.Reason, by, o.Until
		return was
	})
	if err != nil {
		return err
	}
	control.Answer(w, http.StatusOK, servers)
	return nil
}

func (s *Server) postReload(w http.ResponseWriter, r *http.Request) error {
	if err := s.Director.Reload(r.Context()); err != nil {
		return control.Refuse(http.StatusUnprocessableEntity, err.Error())
	}
	control.Answer(w, http.StatusOK, struct{}{})
	return nil
}
