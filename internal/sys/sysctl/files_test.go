package sysctl

import "testing"

func TestFiles(t *testing.T) {
	const name = "kernel/ostype"
	there := Open([]string{name})
	missing := Open([]string{name, "kernel/none"})
	closed := Open([]string{name})
	defer there.Close()
	defer missing.Close()

	closed.Close()
	if first := there.AllAre("Linux"); !first || !there.AllAre("Linux") {
		t.Error("the value is not found twice")
	}

	for what, got := range map[string]bool{
		"another value": there.AllAre("Minix"), "a prefix": there.AllAre("Lin"), "a missing setting": missing.AllAre("Linux"),
		"closed": closed.AllAre("Linux"), "nil": (*Files)(nil).AllAre("Linux"),
	} {
		if got {
			t.Errorf("%s: AllAre returns true", what)
		}
	}
}
