package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestVersions(t *testing.T) {
	for version, want := range map[string]string{
		"10.11.19-MariaDB-0+deb12u1-log": "<nil>",
		"11.8.3-MariaDB":                 "<nil>",
		"10.5.29-MariaDB":                "needs MariaDB 10.11",
		"8.0.36-0ubuntu0.22.04.1":        "<nil>",
		"5.7.44-log":                     "this is MySQL 5.7.44: Drover needs MySQL 8.0",
	} {
		_, err := ParseVersion(version)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", version, err, want)
		}
	}
}

func TestSpell(t *testing.T) {
	for version, want := range map[string]string{
		"11.8.3-MariaDB": "STOP SLAVE; RESET MASTER",
		"8.0.36":         "STOP REPLICA; RESET MASTER",
		"8.4.2":          "STOP REPLICA; RESET BINARY LOGS AND GTIDS",
	} {
		if got := Spell(must.Get(ParseVersion(version)), "STOP SLAVE; RESET MASTER"); got != want {
			t.Errorf("%s: got %q, want %q", version, got, want)
		}
	}
}
