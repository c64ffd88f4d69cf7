package api

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// TestFailover: a failed preflight is reported, and force skips it.
func TestFailover(t *testing.T) {
	t.Parallel()

	client, _, _ := serve(t)
	for name, r := range map[string]FailoverRequest{
		"expected a virtual router in instance": {},
		"VI_1: " + status.ErrNoInstance.Error(): {Instance: "VI_1"},
	} {
		if _, err := client.Failover(t.Context(), r); err == nil || err.Error() != name {
			t.Errorf("%+v: %v, want %s", r, err, name)
		}
	}

	s := Server{Preflight: func(_ context.Context, instance string) error { return errors.New("nobody is there for " + instance) }}
	err := s.preflight(t.Context(), &FailoverRequest{Instance: "VI_1"})
	if err == nil || err.Error() != "nobody is there for VI_1" {
		t.Errorf("preflight: %v", err)
	}
}

func TestMoveNeedsTheServices(t *testing.T) {
	t.Parallel()

	const web = "tcp/192.0.2.100:80"
	routers := []status.RouterStatus{{Name: "A", SyncGroup: "G"}, {Name: "B", SyncGroup: "G"}, {Name: "C"}, {Name: "D"}}
	here := status.Difference{Service: web, Instance: "B", Setting: status.SettingService, Here: web}
	there := status.Difference{Service: web, Instance: "C", Setting: status.SettingService, There: web}

	server := status.Difference{Service: web, Instance: "D", Setting: status.SettingServer, Here: "192.0.2.11:80"}
	s := &status.Snapshot{VRRP: routers, Peers: []status.Peer{{Name: "lvs2", Differences: []status.Difference{here, there, server}}}}
	for request, want := range map[FailoverRequest]string{
		{Instance: "A"}:             "lvs2 lacks the service " + web + ": add it there, or use --force",
		{Instance: "A", Back: true}: "<nil>",
		{Instance: "C"}:             "<nil>",
		{Instance: "C", Back: true}: "this director lacks the service " + web + " that lvs2 has: add it here, or use --force",
		{Instance: "D"}:             "<nil>",
		{Instance: "unknown"}:       "<nil>",
	} {
		if got := fmt.Sprint(checkServices(s, &request)); got != want {
			t.Errorf("%+v: got %q, want %q", request, got, want)
		}
	}
}
