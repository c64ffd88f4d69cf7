package api_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/test/system"
)

// TestConfiguration: an administrator who is not root edits the file.
func TestConfiguration(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := accounts["administer"]
	shown := get[configfile.ConfigText](s, admin, "getConfigText", nil)
	edited := func(line string) string { return strings.Replace(shown.Text, "lb_algo rr", line, 1) }
	apply := func(want int, line string, version, seconds int) {
		t.Helper()
		if got, body := s.call(admin, "applyConfig", object{"text": edited(line), "version": version, "confirm_seconds": seconds}); got != want {
			t.Fatalf("apply %q: %d %s, want %d", line, got, body, want)
		}
	}

	checked := get[api.CheckedDraft](s, admin, "checkConfig", object{"text": edited("lb_alg wlc")})
	if checked.Refusal == nil || !strings.Contains(fmt.Sprint(checked.Findings), ":26: lb_alg: unknown keyword") {
		t.Errorf("a typo: %+v", checked)
	}

	p := get[plan.Plan](s, admin, "planConfig", object{"text": edited("lb_algo wlc")})
	if len(p.Changes) != 1 || len(p.Others) != 0 {
		t.Errorf("the plan: %+v", p)
	}

	apply(422, "lb_alg wlc", 1, 0)
	apply(403, "quorum_up /bin/true", 1, 0)
	s.runs("rr", "nothing is recorded")

	apply(200, "lb_algo wlc", 1, 3600)
	get[any](s, admin, "confirmConfig", object{"version": 2})
	apply(409, "lb_algo lc", 1, 0)
	s.runs("wlc", "uid 64003 confirmed version 2")

	apply(200, "lb_algo lc", 2, 1)
	s.runs("wlc", "not confirmed in time")
	apply(200, "lb_algo lc", 4, 3600)
	get[any](s, admin, "rollbackConfig", object{"version": 5})
	s.runs("wlc", "uid 64003 rolled back version 5")

	apply(200, "lb_algo sed", 6, 3600)
	if _, err := s.Try("director", "drover director -f "+s.file); err == nil {
		t.Error("a second director has started")
	}

	s.runs("sed", "applied version 7") // which has not rolled back
	s.Signal(s.Process("director"), unix.SIGKILL)

	system.Eventually(t, system.Limit, func() string {
		if err := s.StartServer(t.Context(), "director"); err != nil {
			return err.Error()
		}
		_, err := s.Try("director", "drover config history")
		return strings.TrimPrefix(fmt.Sprint(err), "<nil>")
	})

	s.runs("wlc", "restarted before it was confirmed")
}

// runs waits until the file, with all its secrets, and the data path have a scheduler, and the audit has a text.
func (s *site) runs(scheduler, audited string) {
	s.t.Helper()

	system.Eventually(s.t, system.Limit, func() string {
		file, _ := os.ReadFile(s.file)
		table := s.Run("director", "ipvsadm -Sn")
		changes := s.Run("director", "drover changes")
		if string(file) == strings.Replace(siteConfig, "lb_algo rr", "lb_algo "+scheduler, 1) &&
			strings.Contains(table, "-s "+scheduler) && strings.Contains(changes, audited) {
			return ""
		}

		return fmt.Sprintf("want %s and %q:\n%s%s%s", scheduler, audited, file, table, changes)
	})
}
