package failover

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/system"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowUnableDirectorGivesWay: a director that can't get its hook back leaves the VIP to a peer
// with nopreempt, and keeps it if that can't forward either.
func TestSlowUnableDirectorGivesWay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Family: lab.V4, Mode: lab.DR, Directors: 2, OwnVRRP: true, Keepalived: filepath.Join(t.TempDir(), "keepalived.conf")}
	const router = "vrrp_instance VI {\ninterface eth0\nvirtual_router_id 51\nversion 3\nadvert_int 1\n" +
		"@director1 priority 150\n@director2 priority 100\n@director2 nopreempt\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
	if err := os.WriteFile(cfg.Keepalived, []byte(router+poolOf(cfg, lab.V4, "", 1)), 0o644); err != nil {
		t.Fatal(err)
	}

	p := &pair{system.NewCluster(t, cfg), t}
	first, second := lab.Directors[0], lab.Directors[1]

	want := func(director, jq, value string) {
		t.Helper()

		eventually(t, limit, func() string {
			out, err := p.Exec(t.Context(), director, "sh", "-c", "drover status --json | jq -c '"+jq+"'")
			if strings.TrimSpace(string(out)) != value {
				return fmt.Sprintf("%s on %s: %s, %v; want %s", jq, director, out, err, value)
			}
			return ""
		})
	}

	serves := func(director string) {
		t.Helper()

		want(director, ".vrrp[0].state", `"MASTER"`)
		eventually(t, limit, func() string {
			if _, err := p.Ask(lab.V4); err != nil {
				return err.Error()
			}
			return ""
		})
	}

	// Without the pin of its program, a hook can't be attached again.
	pins := func(director, script string) {
		t.Helper()
		line := `cd "$DROVER_RUN/bpf/$(drover datapath status --json | jq .namespace)" && ` + script
		if out, err := p.Exec(t.Context(), director, "sh", "-c", line); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}

	const breakIt = "mv program_drover_tc program_away && { tc qdisc del dev eth0 clsact || rm hook_in_*; }"
	const standing = `[.vrrp[0] | .state, .priority] + [.verdict.problems[]?.code | select(. == "hook_lost")]`

	serves(first)
	pins(first, breakIt)
	serves(second)
	want(first, standing, `["BACKUP",1,"hook_lost"]`)

	pins(second, breakIt)
	want(second, ".vrrp[0].counters.priority_zero_sent > 1", "true")
	want(second, standing, `["MASTER",1,"hook_lost"]`)

	pins(first, "mv program_away program_drover_tc")
	serves(first)
	want(first, standing, `["MASTER",150]`)

	p.send(unix.SIGTERM)
	want(second, standing, `["MASTER",1,"hook_lost"]`)
}

// TestSlowFullNATGivesWay: a MASTER whose checks get no answer leaves the VIPs to its peer, which
// keeps them when it is cut off too.
func TestSlowFullNATGivesWay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	p := newPair(t, lab.FNAT, steadyRouters)
	first, second := lab.Directors[0], lab.Directors[1]

	cutOff := func(director string) {
		t.Helper()

		p.Run(director, "nft add table inet cut { chain out { type filter hook output priority 0 ; meta l4proto tcp reject ; } ; }")
		eventually(t, limit, func() string {
			if out, _ := p.Try(director, "drover status"); !strings.Contains(out, "gives way") {
				return out
			}
			return ""
		})
	}

	cutOff(first)
	p.master(second)
	cutOff(second)
	p.master(second)
	p.Run(first, "nft delete table inet cut")
	p.master(first)
}
