package pools

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/must"
)

func TestForesee(t *testing.T) {
	t.Parallel()

	file := `global_defs {;script_user ` + must.UserName() + `;};` +
		`track_file set {;file /no/such;init_file 1;};track_file none {;file /no/other;};` +
		`bfd_instance down {;neighbor_ip 192.0.2.2;};bfd_instance new {;neighbor_ip 192.0.2.3;};` +
		`virtual_server 192.0.2.100 80 {;protocol TCP;%s;real_server 192.0.2.11 80 {;%s;};}`
	misc := func(command, more string) string { return `MISC_CHECK {;misc_path "` + command + `";` + more + ";}" }
	once := t.TempDir() + "/once"
	ended, end := context.WithCancel(t.Context())
	end()

	serves := status.ServerForecast{}
	untried := status.ServerForecast{Untried: true}
	out := func(why string) status.ServerForecast { return status.ServerForecast{Out: why} }
	for _, row := range []struct {
		name, pool, check string
		dry, late         bool
		want              status.ServerForecast
	}{
		{name: "no check", want: serves},
		{name: "passes", pool: "alpha", check: misc("/bin/true", ""), want: serves},
		{name: "fails", check: misc("/bin/false", ""), want: out("MISC_CHECK: exit status 1")},
		{name: "passes a retry", check: misc("/bin/sh -c '! mkdir "+once+"'", "retry 1;delay_before_retry 0.05"), want: serves},
		{name: "not run", check: misc("/bin/false", ""), dry: true, want: untried},
		{name: "no time", check: misc("/bin/sleep 60", ""), late: true, want: untried},
		{name: "suspended", pool: "ha_suspend", check: misc("/bin/false", ""), want: untried},
		{name: "through the VIP", pool: "check_via vip", check: "TCP_CHECK {;}", want: untried},
		{name: "a file", check: "FILE_CHECK {;track_file none;weight 0;}", dry: true, want: serves},
		{name: "init_file", check: "FILE_CHECK {;track_file set;weight 0;}", dry: true, want: out("FILE_CHECK: /no/such: the number is 1")},
		{name: "no weight", check: "FILE_CHECK {;track_file set;weight -1;}", want: out("its checks set its weight to 0")},
		{name: "BFD", check: "BFD_CHECK {;name down;}", want: out("BFD_CHECK: its session is Down")},
		{name: "new BFD", check: "BFD_CHECK {;name new;}", want: untried},
	} {
		c, _ := configtest.Load(t, strings.ReplaceAll(fmt.Sprintf(file, row.pool, row.check), ";", "\n"))
		ctx := t.Context()
		if row.late {
			ctx = ended
		}

		got := Foresee(ctx, c, !row.dry, func(name string) *status.NeighbourStatus {
			return map[string]*status.NeighbourStatus{"down": {State: "Down"}}[name]
		})
		want := []status.PoolForecast{{Quorum: row.want.Out == "", Servers: []status.ServerForecast{row.want}}}
		if diff := cmp.Diff(want, got); diff != "" || len(c.LeftOut) > 0 {
			t.Errorf("%s: left out %v (-want +got):\n%s", row.name, c.LeftOut, diff)
		}
	}
}

func TestSpread(t *testing.T) {
	t.Parallel()

	for programs, want := range map[int]time.Duration{1: 0, 11: 1500 * time.Millisecond, 1000: maxSpread} {
		checks := []checker.Check{{Timing: checker.Timing{Delay: time.Minute}}, {Timing: checker.Timing{Delay: time.Millisecond}}}
		for i := range programs {
			checks = append(checks, checker.Check{Timing: checker.Timing{Delay: time.Minute}, Misc: &checker.Misc{Command: []string{fmt.Sprint(i)}}})
		}

		spread(checks)
		got := []time.Duration{checks[0].Warmup, checks[1].Warmup, checks[2].Warmup}
		if diff := cmp.Diff([]time.Duration{time.Duration(len(checks)) * probeSpacing, time.Millisecond, want}, got); diff != "" {
			t.Errorf("%d programs (-want +got):\n%s", programs, diff)
		}
	}
}
