package config

import (
	"strings"
	"testing"
	"time"
)

func TestOwnKeywords(t *testing.T) {
	t.Parallel()

	const twice = "it is given twice, so line 2 is ignored: remove one of them"
	service := func(lines string) string {
		return "virtual_server 192.0.2.1 80 {;" + lines + ";lb_algo rr;lb_kind DR;protocol TCP;real_server 192.0.2.2 80 {;};}"
	}
	for _, row := range []struct {
		name, text, want string
		slowStart        time.Duration
	}{
		{"twice in a block", "drover {;mass_failure_guard 50;mass_failure_guard 90;}", twice, 0},
		{"twice in two blocks", "drover {;metrics [::1]:1;};drover {;metrics [::1]:2;}", twice, 0},
		{"twice in a service", service("slow_start 5;slow_start 1.5"), twice, 1500 * time.Millisecond},
		{"keepalived's keyword twice", service("delay_loop 5;delay_loop 6"), "", 0},
		{"a unit", service("slow_start 2min"), "", 2 * time.Minute},
		{"a unit after a blank", service("slow_start 2 min"), `"2" is read as seconds: write a unit without a blank, as in 2min`, 2 * time.Second},
	} {
		c, findings := loadText(t, strings.ReplaceAll(row.text, ";", "\n"))
		got := ""
		for _, f := range findings {
			got += f.Reason
		}

		if status := ExitStatus(c, findings, false); got != row.want || status != StatusFine {
			t.Errorf("%s: got %q and status %d, want %q and 0", row.name, got, status, row.want)
		}
		if row.slowStart > 0 && c.VirtualServers[0].RealServers[0].SlowStart != row.slowStart {
			t.Errorf("%s: got a slow start of %v, want %v",
				row.name, c.VirtualServers[0].RealServers[0].SlowStart, row.slowStart)
		}
	}
}
