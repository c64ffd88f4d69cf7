package wire

import (
	"testing"
)

func TestTarget(t *testing.T) {
	replica := func(name string, behind uint64) DatabaseServer {
		return DatabaseServer{Member: Member{Name: name}, Role: RoleReplica, Replicating: true, Behind: &behind}
	}
	s := &DatabaseStatus{Primary: "db1", Servers: []DatabaseServer{
		{Member: Member{Name: "db1"}, Role: "primary"},
		replica("db2", 0), replica("db3", 9), replica("db4", 5),
		{Member: Member{Name: "db5"}, Role: "down"},
	}}

	for _, row := range []struct {
		name, to string
		unused   []string
		want     string
	}{
		{"a server in use", "db3", []string{"db2"}, "db3"},
		{"an unused server", "db2", []string{"db2"}, "lb1 would send no writes to db2: it is off; turn it on, or choose another server"},
		{"the end of an interrupted move", "db1", []string{"db1"}, "db1"},
		{"away from an unused primary", "", []string{"db1", "db5"}, ""},
		{"the farthest in use", "", []string{"db2"}, "db4"},
		{"no replica in use", "", []string{"db2", "db3", "db4"}, "lb1 would send no writes to db4: it is off; turn it on, or choose another server"},
	} {
		var list Unused
		for _, name := range row.unused {
			list = append(list, UnusedServer{Server: name, Director: "lb1", Reason: "it is off", Advice: "turn it on"})
		}

		got, err := list.Target(s, row.to)
		if err != nil {
			got = err.Error()
		}
		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
