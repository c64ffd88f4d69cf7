package config

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestRoleDefaults(t *testing.T) {
	got := checker.Check{Timing: checker.Timing{Delay: time.Second / 20, RetryDelay: time.Second}, Dialog: &checker.Dialog{Role: &checker.Role{}}}
	var server realBuild
	finishRole(&checkBuild{}, &got, &server, &virtualBuild{VirtualServer: VirtualServer{Name: "db"}})

	want := checker.Timing{Delay: time.Second / 20, RetryDelay: time.Second / 20, StartDown: true}
	dialog := &checker.Dialog{User: "drover_director", PasswordFile: "/etc/drover/mariadb-check.secret", Role: &checker.Role{MaxLag: 5 * time.Second, AdminPort: 3307, Group: "db"}}
	if diff := cmp.Diff([]any{want, dialog, true}, []any{got.Timing, got.Dialog, server.Inhibit}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
