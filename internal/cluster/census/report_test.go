package census

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

func TestReasons(t *testing.T) {
	outside := []string{"192.0.2.9:2379"}
	faults := map[string]error{"a": cluster.ErrStale, "b": errors.New("forked")}
	const waits = "; traffic flows, but failover, locks and changes wait"
	for _, row := range []struct {
		name      string
		endpoints []string
		health    etcd.Health
		faults    map[string]error
		err       error
		want      []string
	}{
		{name: "a stale document is no problem", faults: faults, want: []string{"cluster_unreadable: document b: forked"}},
		{name: "no quorum hides faults", faults: faults, err: store.ErrUnavailable, want: []string{"cluster_no_quorum: voters that answer: 1 of 1" + waits}},
		{name: "another error", err: errors.New("denied"), want: []string{"cluster_unreadable: denied"}},
		{name: "an alarm", health: etcd.Health{HasLeader: true, Alarms: []string{"NOSPACE"}}, want: []string{"cluster_alarm: NOSPACE"}},
		{name: "a frozen voter", health: etcd.Health{Err: context.DeadlineExceeded}, want: []string{"cluster_voter_silent: timeout"}},
		{
			name: "a silent endpoint", endpoints: outside, health: etcd.Health{Err: errors.New(`desc = "dial: connect: refused"`)},
			want: []string{"cluster_endpoint_silent: refused"},
		},
		{
			name: "all endpoints are silent", endpoints: outside, health: etcd.Health{Err: context.DeadlineExceeded}, err: store.ErrUnavailable,
			want: []string{"cluster_etcd_away: " + store.ErrUnavailable.Error()},
		},
	} {
		c := censusOf("d1*")
		row.health.Endpoint = c.Health[0].Endpoint
		c.Roster.Machines[0].Voter = row.endpoints == nil
		c.Roster.Endpoints = row.endpoints
		c.Health[0] = row.health
		c.Faults = row.faults
		c.Err = row.err
		if row.err != nil {
			c.Members = nil // as in Take
		}

		var got []string
		for _, p := range c.Report(now).Problems {
			got = append(got, string(p.Code)+": "+p.Why)
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}

func TestAdviceNamesADirector(t *testing.T) {
	for _, row := range []struct{ name, machines, self, want string }{
		{"this one", "d1* d2* s1*-", "d2", "d2"},
		{"one that answers", "d1*- d2* s1*", "s1", "d2"},
		{"any", "s1* d1*- s2*", "s1", "d1"},
	} {
		c := censusOf(row.machines)
		c.Self = row.self
		if got := c.Report(now).Problems[0].Advice; !strings.HasSuffix(got, " on "+row.want) {
			t.Errorf("%s: got %q, want advice for %s", row.name, got, row.want)
		}
	}
}
