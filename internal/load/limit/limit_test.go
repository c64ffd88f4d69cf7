package limit

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/site"
)

var target = Target{Latency: 500 * time.Millisecond, Errors: 0.01}

func measured(rate int, p99 time.Duration) *site.Measurement {
	latency := load.Percentiles{P99: p99, Max: p99}
	return &site.Measurement{Result: &load.Result{Rate: rate, Requests: 100, Succeeded: 100, Latency: latency, Response: latency, MaxConnections: 1000}}
}

func TestFind(t *testing.T) {
	for _, row := range []struct {
		name             string
		capacity, hiccup int // hiccup is the number of a step that is slow by chance
		interrupt        int
		want             string
	}{
		{name: "doubles and narrows", capacity: 330, want: "[50 100 200 400 300 350 325] 325..350"},
		{name: "repeats a single miss", capacity: 390, want: "[50 100 200 400 300 350 375 400] 375..400"},
		{name: "gets over a hiccup", capacity: 9999, hiccup: 2, want: "[50 100 75 87 93 100 200 400 800 1000] 1000..0"},
		{name: "goes below the first rate", capacity: 10, want: "[50 25 12 6 9 10 11] 10..11"},
		{name: "always slow", capacity: 0, want: "[50 25 12 6 3 1] 0..1"},
		{name: "down", capacity: -1, want: "[50] 0..50"},
		{name: "interrupted", capacity: 9999, interrupt: 3, want: "[50 100 200] 100..0"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var rates []int
			s, err := Find(t.Context(), Plan{Target: target, From: 50, To: 1000, Measure: func(_ context.Context, rate int) (*site.Measurement, error) {
				rates = append(rates, rate)
				m := measured(rate, time.Millisecond)
				if rate > row.capacity || len(rates) == row.hiccup {
					m = measured(rate, time.Second)
				}

				m.Interrupted = len(rates) == row.interrupt
				if row.capacity < 0 {
					m.Succeeded = 0
					m.Failed = 100
				}

				return m, nil
			}})
			if err != nil {
				t.Fatal(err)
			}

			got := fmt.Sprintf("%v %d..%d", rates, s.Limit, s.BreaksAt)
			if got != row.want || s.Interrupted != (row.interrupt > 0) {
				t.Errorf("%s: got %s (interrupted: %v), want %s", row.name, got, s.Interrupted, row.want)
			}
		})
	}
}

// machines reads "NAME[:RESOURCE] ...". A name's first letter is its role. The resource ? stands
// for missing reports, and a final ! for a machine that was busy before.
func machines(text string) (all []site.Machine) {
	roles := map[byte]site.Role{'w': site.RoleWeb, 'd': site.RoleDatabase, 'l': site.RoleDirector, 'o': site.RoleOther, 'g': site.RoleGenerator}
	for word := range strings.FieldsSeq(text) {
		word, before := strings.CutSuffix(word, "!")
		name, resource, _ := strings.Cut(word, ":")
		m := site.Machine{Name: name, Role: roles[name[0]], Usage: &status.Usage{}, BusyBefore: before}
		if resource == "?" {
			m.Usage = nil
			m.Missing = "silent"
		} else if resource != "" {
			m.Saturated = &site.Shortage{Resource: resource}
		}

		all = append(all, m)
	}

	return all
}

func TestExplain(t *testing.T) {
	quickAnswers := func(m *site.Measurement) { m.Response.P99 = time.Millisecond }
	pinned := func(m *site.Measurement) { m.PinnedBy = "persistence" }

	limited := func(n uint64) func(*site.Measurement) {
		return func(m *site.Measurement) {
			m.Succeeded = 70
			m.Failed = 30
			m.Statuses = map[int]uint64{429: n}
		}
	}

	for _, row := range []struct {
		name, machines string
		change         func(*site.Measurement)
		want, advice   string
	}{
		{"one web server", "w1 w2:cpu lvs g", nil, "machine [w2] cpu", "lower its weight"},
		{"pinned to one web server", "w1 w2:cpu lvs g", pinned, "machine [w2] cpu", "without persistence"},
		{"pinned, but the database is full", "w1 w2 db:cpu g", pinned, "machine [db] cpu", "won't help"},
		{"rate limit", "w1 g:cpu", limited(30), "rate_limit [] ", "Exempt"},
		{"a few 429 among other failures", "w1:cpu g", limited(2), "machine [w1] cpu", ""},
		{"all web servers", "w1:cpu w2:cpu db lvs g", nil, "machine [w1 w2] cpu", "Add a web server"},
		{"database first", "w1:memory db:disk g", nil, "machine [db] disk", "won't help"},
		{"director", "w1 lvs:network g", nil, "machine [lvs] network", "direct routing"},
		{"busy anyway", "w1 other:cpu! g", nil, "none [] ", "max_children"},
		{"silent agent", "w1 w2:? g", nil, "no_reports [w2] ", "drover machines"},
		{"no director", "g", nil, "no_reports [] ", "--director"},
		{"one host for all", "w1:cpu lvs:cpu g:cpu", nil, "generator [] cpu", "separate machine"},
		{"a quota on one host", "w1:cpu w2:cpu_limit g:cpu", nil, "machine [w2] cpu_limit", ""},
		{"own CPU", "w1:cpu_limit g", func(m *site.Measurement) { m.GeneratorCPU = 0.95 }, "generator [] cpu", ""},
		{"late", "w1 g", quickAnswers, "generator [] cpu", ""},
		{"few connections", "w1 g", func(m *site.Measurement) { quickAnswers(m); m.PeakConnections = 1000 }, "generator [] connections", "--connections"},
		{"a slow site fills the connections", "w1 g", func(m *site.Measurement) { m.PeakConnections = 1000 }, "none [] ", ""},
		{"ports", "w1 g", func(m *site.Measurement) {
			quickAnswers(m)
			m.Errors = []load.Failure{{Cause: load.NoPorts, Count: 5}}
		}, "generator [] ports", "ip_local_port_range"},
	} {
		m := measured(100, time.Second)
		m.Machines = machines(row.machines)
		if row.change != nil {
			row.change(m)
		}

		b := Explain(m, target)
		diff := cmp.Diff(row.want, fmt.Sprintf("%s %v %s", b.Kind, b.Machines, b.Resource))
		if diff != "" || !strings.Contains(b.Advice, row.advice) {
			t.Errorf("%s: advice %q, and (-want +got):\n%s", row.name, b.Advice, diff)
		}
	}
}
