package api

import (
	"context"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) draftRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern:  "POST /v1/config/check",
			Name:     "checkConfig",
			Role:     control.Administrator,
			ReadOnly: true,
			Limit:    maxConfigRequest,
			Summary:  "Check a text as if it were in the configuration file",
		}, s.checkConfig),
		control.Typed(control.Op{
			Pattern:  "POST /v1/config/plan",
			Name:     "planConfig",
			Role:     control.Administrator,
			ReadOnly: true,
			Limit:    maxConfigRequest,
			Summary:  "Show what a text would change, and how many connections would end",
		}, s.planConfig),
	}
}

// A Draft is a new text for the configuration file.
type Draft struct {
	Text string `json:"text"` // a secret's placeholder stands for its current value
}

// A Finding is a problem in a line of a configuration.
type Finding struct {
	File       string `json:"file"`
	Line       int    `json:"line"`
	Severity   string `json:"severity" jsonschema:"enum=note,enum=warning,enum=error"`
	Keyword    string `json:"keyword,omitempty"`
	Reason     string `json:"reason"`
	Suggestion string `json:"suggestion,omitempty"` // the keyword that was probably meant
}

func (f Finding) String() string {
	at := syntax.Position{File: f.File, Line: f.Line}
	return syntax.Finding{At: at, Keyword: f.Keyword, Reason: f.Reason, Suggestion: f.Suggestion}.String()
}

var severities = map[syntax.Severity]string{syntax.Note: "note", syntax.Warning: "warning", syntax.Error: "error"}

// Findings converts the parser's findings to their JSON form.
func Findings(findings []syntax.Finding) []Finding {
	list := []Finding{}
	for _, f := range syntax.Shown(findings) {
		list = append(list, Finding{f.At.File, f.At.Line, severities[f.Severity], f.Keyword, f.Reason, f.Suggestion})
	}
	return list
}

// A CheckedDraft is the result of validating a draft of the configuration file.
type CheckedDraft struct {
	Findings []Finding `json:"findings"`
	Refusal  *Error    `json:"refusal,omitempty"` // the error that applying it would return; absent if you may apply it
}

func (s *Server) checkConfig(ctx context.Context, d Draft) (*CheckedDraft, error) {
	c, err := orConflict(s.Editor.Check(d.Text, control.CallerOf(ctx).Role))
	if err != nil {
		return nil, err
	}
	return &CheckedDraft{Findings(c.Findings), c.Refusal}, nil
}

func (s *Server) planConfig(ctx context.Context, d Draft) (*plan.Plan, error) {
	c, err := orConflict(s.Editor.Check(d.Text, control.CallerOf(ctx).Role))
	if err != nil {
		return nil, err
	}
	if c.Refusal != nil {
		return nil, c.Refusal
	}

	now, err := s.Director.Snapshot(ctx)
	if err != nil {
		return nil, err
	}

	inForce, err := s.Director.Config(ctx)
	if err != nil {
		return nil, err
	}

	model, err := inForce.Masked().Model()
	if err != nil {
		return nil, err
	}

	return orConflict(plan.MakeLive(now, model, c.Config))
}
