package convert

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestUsage(t *testing.T) {
	u := NewUsage("off | 1.1... | to <name> [gzip|level=<digit>]... [last]", map[string]string{"<digit>": `\d`})
	for args, want := range map[string]bool{
		"off": true, "1.1 1.1": true, "to a": true, "to a level=1 gzip last": true,
		"": false, "off off": false, "1x1": false, "to": false, "to a b": false, "to a level=x": false, "to a last last": false,
	} {
		if u.Allows(strings.Fields(args)) != want {
			t.Errorf("%q: want %v", args, want)
		}
	}

	if none := NewUsage("", nil); !none.Allows(nil) || none.Allows([]string{""}) {
		t.Error("an empty usage must allow no argument, not even an empty one")
	}
}

func TestInOtherCase(t *testing.T) {
	for on, other := range map[model.Property]string{model.Method: "a", model.Host: "A", model.Scheme: "A", model.Path: ""} {
		for _, pattern := range []string{"a", "A"} {
			if got := InOtherCase(model.Condition{On: on, Patterns: []string{pattern}}); got != (pattern == other) {
				t.Errorf("%s %s: got %v", on, pattern, got)
			}
		}
	}
}
