package checker

import (
	"io"
	"net/netip"
	"testing"
	"time"
)

func TestRoles(t *testing.T) {
	primary := func(id uint32, epoch uint64, seconds time.Duration) roleSample {
		return roleSample{id: id, primaryID: id, epoch: epoch, writable: true, canCommit: true, heartbeat: seconds * time.Second}
	}
	replica := func(seconds time.Duration) roleSample {
		return roleSample{id: 2, primaryID: 1, epoch: 1, isReplica: true, sourceID: 1, heartbeat: seconds * time.Second}
	}
	var silent roleSample

	type step struct {
		name   string
		server int
		says   roleSample
		serves bool
	}

	for writer, steps := range map[bool][]step{
		true: {
			{"a primary that can't commit stays out", 1, roleSample{id: 1, primaryID: 1, epoch: 1, writable: true}, false},
			{"the primary", 1, primary(1, 1, 0), true},
			{"a replica made writable by hand", 2, roleSample{id: 2, primaryID: 1, epoch: 1, writable: true, canCommit: true}, false},
			{"it is promoted", 2, primary(2, 2, 0), true},
			{"the old one wakes", 1, primary(1, 1, 0), false},
			{"the new one dies", 2, silent, false},
			{"the old one still stays out", 1, primary(1, 1, 0), false},
		},
		false: {
			{"the primary by itself", 1, primary(1, 1, 100), true},
			{"a replica above half the limit stays out", 2, replica(97), false},
			{"it catches up", 2, replica(100), true},
			{"the primary leaves", 1, primary(1, 1, 104), false},
			{"below the limit it stays in", 2, replica(100), true},
			{"the primary goes on", 1, primary(1, 1, 110), false},
			{"above the limit it waits to be relieved", 2, replica(100), true},
			{"the primary steps in", 1, primary(1, 1, 110), true},
			{"the replica leaves", 2, replica(100), false},
			{"the primary dies", 1, silent, false},
			{"the replica serves without it", 2, roleSample{id: 2, primaryID: 1, epoch: 1, isReplica: true, heartbeat: 110 * time.Second}, true},
		},
	} {
		var g roleGroups
		role := &Role{Writer: writer, MaxLag: 5 * time.Second}
		members := map[int]*roleMember{1: g.join(role, netip.Addr{}, false), 2: g.join(role, netip.Addr{}, false)}
		for _, s := range steps {
			var err error
			if s.says == silent {
				err = io.EOF
			}

			g.record(members[s.server], s.says, err)
			err = g.judge(members[s.server])
			g.setServing(members[s.server], err == nil)
			if (err == nil) != s.serves {
				t.Errorf("writer %t, %s: the verdict is %v", writer, s.name, err)
			}
		}
	}
}

func TestDifferingReplicaTakesNoReads(t *testing.T) {
	for _, c := range []struct {
		name, note     string
		primary, equal bool // are up
		serves         bool
	}{
		{"beside the primary", `"db2":{"id":2,"confirmed":true}`, true, false, false},
		{"beside an equal replica", `"db2":{"id":2,"confirmed":true}`, false, true, false},
		{"the last server", `"db2":{"id":2,"confirmed":true}`, false, false, true},
		{"not confirmed", `"db2":{"id":2},"db4":{"id":4,"confirmed":true}`, true, true, true},
		{"the primary differs too", `"db2":{"id":2,"confirmed":true},"db1":{"id":1}`, true, true, true},
	} {
		var g roleGroups
		serves := func(id uint32) bool {
			m := g.join(&Role{}, netip.Addr{}, false)
			g.record(m, roleSample{id: id, primaryID: 1, epoch: 1, isReplica: true, differs: differs([]byte(`{"differing":{`+c.note+"}}"), id, 1)}, nil)
			return g.judge(m) == nil
		}
		if c.primary && !serves(1) || c.equal && !serves(3) || serves(2) != c.serves {
			t.Errorf("%s: the wrong servers take reads", c.name)
		}
	}
}

func TestPrimaryRelievesDrainingReplica(t *testing.T) {
	var r Runner
	g := &r.roles
	role := &Role{MaxLag: time.Second}
	address := netip.MustParseAddr("192.0.2.12")
	primary := g.join(role, address.Prev(), false)
	replica := g.join(role, address, true)

	g.record(primary, roleSample{id: 1, primaryID: 1, epoch: 1, writable: true, canCommit: true}, nil)
	g.record(replica, roleSample{id: 2, primaryID: 1, epoch: 1, isReplica: true, sourceID: 1}, nil)

	for _, draining := range [][]netip.Addr{nil, {address}, nil} {
		r.SetDraining(draining)
		if err := g.judge(replica); err != nil {
			t.Errorf("draining %v: the replica: %v", draining, err)
		}
		if err := g.judge(primary); (err == nil) != (draining != nil) {
			t.Errorf("draining %v: the primary: %v", draining, err)
		}
	}
}

func TestPrimaryRelievesDisabledReplicas(t *testing.T) {
	var r Runner
	g := &r.roles
	role := &Role{MaxLag: time.Second, Group: "shop"}
	db2 := netip.MustParseAddr("192.0.2.12")
	db3 := netip.MustParseAddr("192.0.2.13")
	primary := g.join(role, db2.Prev(), false)
	g.record(primary, roleSample{id: 1, primaryID: 1, epoch: 1, writable: true, canCommit: true}, nil)

	for id, address := range map[uint32]netip.Addr{2: db2, 3: db3} {
		replica := g.join(role, address, true)
		g.record(replica, roleSample{id: id, primaryID: 1, epoch: 1, isReplica: true, sourceID: 1}, nil)
		if err := g.judge(replica); err != nil {
			t.Fatal(err)
		}
	}

	for _, step := range []struct {
		name, group        string
		disabled, draining []netip.Addr
		reads              bool
	}{
		{"both, in another pool", "blog", []netip.Addr{db2, db3}, nil, false},
		{"one of two", "shop", []netip.Addr{db2}, nil, false},
		{"the other drains", "shop", []netip.Addr{db2}, []netip.Addr{db3}, true},
		{"both", "shop", []netip.Addr{db2, db3}, nil, true},
		{"enabled in another pool", "blog", nil, nil, true},
		{"enabled", "shop", nil, nil, false},
	} {
		r.SetDisabled(step.group, step.disabled)
		r.SetDraining(step.draining)
		if err := g.judge(primary); (err == nil) != step.reads {
			t.Errorf("%s: the primary's check returns %v", step.name, err)
		}
	}
}
