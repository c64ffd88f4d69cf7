package status

import (
	"strings"
	"testing"
)

func TestUnready(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Snapshot)
		want   string
	}{
		"no server is up": {func(*Snapshot) {}, ""},
		"a BACKUP":        {func(s *Snapshot) { s.VRRP = []RouterStatus{{State: "BACKUP"}} }, ""},
		"one of two":      {func(s *Snapshot) { s.BGP = &BGP{Neighbors: []BGPNeighbor{{}, {Up: true}}} }, ""},
		"no session":      {func(s *Snapshot) { s.BGP = &BGP{Neighbors: []BGPNeighbor{{}}} }, "no BGP session is up"},
		"frozen":          {func(s *Snapshot) { s.DataPathError = "denied" }, "the data path can't be changed: denied"},
		"a sysctl":        {func(s *Snapshot) { s.Hooks.Error = "read-only" }, "the data path does not work: read-only"},
		"a hook":          {func(s *Snapshot) { s.Hooks.Lost = []string{"eth0"} }, "the data path has lost its hook on eth0"},
		"starting":        {func(s *Snapshot) { s.DataPath.Kind = "" }, "the data path is not loaded yet"},
		"an empty file":   {func(s *Snapshot) { s.VirtualServers = nil }, "a.conf has no virtual_server and no vrrp_instance"},
		"a fault, and no sync": {
			func(s *Snapshot) {
				s.VRRP = []RouterStatus{{Name: "VI_1", State: "FAULT", Faults: []string{"eth0 is down"}}}
				s.Sync = &SyncStatus{}
			},
			"VI_1 is in FAULT: eth0 is down; it does not have the other directors' connections yet",
		},
	} {
		s := Snapshot{Config: "a.conf", VirtualServers: []VirtualStatus{{}}, DataPath: DataPath{Kind: "bpf"}}
		c.change(&s)
		if got := strings.Join(s.Unready(), "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
