package sharedconfig

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A SharedConfig says whether the directors of a cluster share their configuration, and how far each of them is.
type SharedConfig struct {
	Director string `json:"director,omitempty"` // this one's name; absent outside of a cluster
	Shared   bool   `json:"shared"`             // a change on this director goes to the others
	// NoQuorum means that shared changes are refused, and that the rest is what this director knew at AsOf.
	NoQuorum bool      `json:"no_quorum,omitempty"`
	AsOf     time.Time `json:"as_of,omitzero"`
	Error    string    `json:"error,omitempty"` // why the cluster's newest version can't be used

	Changed     time.Time `json:"changed,omitzero"` // when the shared text was made
	By          string    `json:"by,omitempty"`
	On          string    `json:"on,omitempty"` // the director on which it was made
	Unconfirmed bool      `json:"unconfirmed,omitempty"`

	Directors []configfile.DirectorState `json:"directors,omitempty"`
}

func (p *Part) status() *SharedConfig {
	w := p.worker.Load()
	if w == nil {
		return &SharedConfig{}
	}

	v, _ := w.look()
	s := &SharedConfig{
		Director:    w.session.Self().Name,
		Shared:      v.Current.has(w.id),
		NoQuorum:    v.offline,
		Directors:   w.states(v),
		Changed:     v.Current.At,
		By:          v.Current.By.Name,
		On:          v.Current.Director,
		Unconfirmed: v.unconfirmed(),
	}

	if v.offline {
		s.AsOf = v.asOf
	}
	if v.broken != nil {
		s.Error = v.broken.Error()
	}

	return s
}

func (w *worker) states(v *view) (all []configfile.DirectorState) {
	for _, m := range directors(w.session) {
		r, present := v.reports[m.ID]
		s := configfile.DirectorState{Name: m.Name, State: r.State, Reason: r.Reason}
		switch {
		case !v.Current.has(m.ID):
			s.State = own
			s.Reason = ""
		case !present:
			s.State = away
		case r.Revision != v.Current.ID:
			s.State = behind
			s.Reason = ""
		}

		all = append(all, s)
	}

	slices.SortFunc(all, func(a, b configfile.DirectorState) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// Status returns a status.Section that adds the problems of the shared configuration to the snapshot.
func (p *Part) Status() any {
	problems := p.status().problems()
	return status.Section(func(s *status.Snapshot) { s.SharedConfig = problems })
}

func (s *SharedConfig) problems() (all []status.Problem) {
	add := func(code status.Code, since time.Time, machine, reason string) {
		all = append(all, problem.Describe(code, since, status.Values{"machine": machine, "reason": reason}))
	}
	if s.Error != "" {
		add(problem.SharedConfigRefused, time.Time{}, s.Director, s.Error)
	}
	if s.On == "" {
		return all
	}
	if s.NoQuorum && s.Shared {
		add(problem.SharedConfigFrozen, s.AsOf, s.Director, "")
	}

	for _, d := range s.Directors {
		switch {
		case d.State == edited:
			add(problem.SharedConfigEdited, time.Time{}, d.Name, "")
		case d.State == refused:
			add(problem.SharedConfigRefused, time.Time{}, d.Name, d.Reason)
		case d.State == own:
			add(problem.SharedConfigLeftOut, time.Time{}, d.Name, "")
		case d.State == away && !s.NoQuorum:
			add(problem.SharedConfigAway, time.Time{}, d.Name, "")
		}
	}

	return all
}
