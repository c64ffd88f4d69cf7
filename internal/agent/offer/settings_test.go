package offer

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

func TestWrongNameTakesNoOther(t *testing.T) {
	var s settings
	findings := keywords.Read(&s, []syntax.Statement{{Words: []string{"name", "web", "a/b", "api"}}})
	if err := s.check(); err != nil || len(findings) != 1 || findings[0].Severity != syntax.Warning {
		t.Fatalf("got %v and %v, want one warning", err, findings)
	}

	p := newPart(daemon.Host{}, nil)
	p.Set(s)

	got := p.Status().(Status)
	if !slices.Equal(got.Names, []string{"api", "web"}) || got.Error != `"a/b" is left out: `+expectedName {
		t.Errorf("got %+v", got)
	}
}
