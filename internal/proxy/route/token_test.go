package route

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestTokenWithASignStaysSecretAndWorks(t *testing.T) {
	for _, on := range []model.Property{model.Header, model.Cookie} {
		c := model.Condition{On: on, Name: "Origin-Verify", Not: true, Patterns: []string{"abc$"}}
		meant, reasons := Doubts(c)
		if !slices.Equal(meant.Patterns, c.Patterns) || !slices.Equal(reasons, []string{"a value of Origin-Verify: " + notRegexp}) {
			t.Errorf("%s: got %q, %q", on, meant.Patterns, reasons)
		}
	}
}
