package mistake

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

func TestFits(t *testing.T) {
	for _, row := range []struct {
		name, mistake string
		change        func(*lab.Config)
		want          bool
	}{
		{"its own lab", "check-url", func(*lab.Config) {}, true},
		{"with consoles", "check-url", func(c *lab.Config) { c.Console = true }, true},
		{"a command needs no services", "no-vip", func(c *lab.Config) { c.Services = false }, true},
		{"an edit needs the lab's file", "check-url", func(c *lab.Config) { c.Services = false }, false},
		{"a restart needs the built-in server", "listen-address", func(c *lab.Config) { c.Server = lab.Nginx }, false},
		{"another mode", "nat-gateway", func(*lab.Config) {}, false},
		{"another layout", "no-vip", func(c *lab.Config) { c.Layout = lab.OneArm }, false},
		{"no IPv4", "no-vip", func(c *lab.Config) { c.Family = lab.V6 }, false},
		{"Debian machines", "no-vip", func(c *lab.Config) { c.LAMP = &lab.LAMP{} }, false},
		{"one director", "vrrp-blocked", func(c *lab.Config) { c.Family = lab.V4 }, false},
		{"two instances in a sync group", "track-weight", func(c *lab.Config) { c.Directors = 2 }, false},
		{"a pair", "track-weight", func(c *lab.Config) {
			c.Directors = 2
			c.Family = lab.V4
		}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := lab.Config{Mode: lab.DR, Layout: lab.Router, Family: lab.Both, Server: lab.Builtin, Directors: 1, Services: true}
			row.change(&c)

			m, _ := Find(row.mistake)
			if got := m.Fits(c); got != row.want {
				t.Fatalf("Fits = %t, want %t", got, row.want)
			}
			if row.want {
				return
			}

			// This lab has no nodes and no folder, so any change would fail with another error.
			if _, err := Break(t.Context(), &lab.Lab{Config: c}, m); !errors.Is(err, ErrLab) {
				t.Errorf("Break: %v, want ErrLab", err)
			}
		})
	}
}

func TestGuideNamesEachMistake(t *testing.T) {
	for _, page := range []string{"doctor.md", "zh/doctor.md"} {
		text, err := os.ReadFile("../../../docs/guide/" + page)
		must.NoError(t, err)

		for _, m := range All() {
			if !strings.Contains(string(text), "| `"+m.Name+"` |\n") {
				t.Errorf("%s has no row for %s", page, m.Name)
			}
		}
	}
}

func TestEdit(t *testing.T) {
	e := edit{after("a {\n", "    new\n"), {"port 80", "port 8080"}}
	text, diff, err := e.apply("a {\n    port 80\n    port 80\n}\n")
	must.NoError(t, err)

	want := []string{"a {\n    new\n    port 8080\n    port 8080\n}\n", "# +     new", "# - port 80", "# + port 8080"}
	if diff := cmp.Diff(want, append([]string{text}, diff...)); diff != "" {
		t.Errorf("text and diff (-want +got):\n%s", diff)
	}
	if _, _, err := e.apply("a {\n}\n"); err == nil {
		t.Error("an edit of a line that is missing succeeds")
	}
}
