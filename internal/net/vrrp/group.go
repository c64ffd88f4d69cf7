package vrrp

import (
	"slices"
	"time"
)

// A Group is a vrrp_sync_group: either all of its virtual routers are MASTER, or none is. A nil
// Group is valid, and stands for a virtual router without a group.
type Group struct{ members []*Machine }

// NewGroup puts machines into a sync group.
func NewGroup(members ...*Machine) *Group {
	g := &Group{members}
	for _, m := range members {
		m.group = g
	}
	return g
}

// membersOf returns the group's members, or just m if g is nil.
func (g *Group) membersOf(m *Machine) []*Machine {
	if g == nil {
		return []*Machine{m}
	}
	return g.members
}

// has reports whether match is true for any member of the sync group. It returns false for a nil Group.
func (g *Group) has(match func(*Machine) bool) bool {
	return g != nil && slices.ContainsFunc(g.members, match)
}

// allReady reports whether every member is MASTER or ready to become it. An address owner always is, unless it follows
// another MASTER.
func (g *Group) allReady() bool {
	return !g.has(func(m *Machine) bool {
		readyAsOwner := m.priority == OwnerPriority && m.state != Backup && !m.waiting
		return m.state != Master && !m.ready && !readyAsOwner
	})
}

// align brings the members into the same state after a reload has grouped them. If some are MASTER, the backups take
// over too. But if a backup still receives another master's adverts, the masters step down instead.
func (g *Group) align(now time.Time) {
	if !g.has((*Machine).isMaster) {
		return
	}

	followsPeer := func(m *Machine) bool {
		return m.state == Backup && now.Sub(m.lastAdvert.At) < m.downInterval()
	}
	if g.has(followsPeer) {
		g.stepDownOthers(nil, now)
		return
	}

	for _, m := range g.members {
		if m.state == Backup {
			m.takeOver(now, "its sync group is MASTER")
		}
	}
}

// stepDownOthers makes the members other than from leave MASTER. They send priority 0, so that
// their backups take over without waiting for a timeout.
func (g *Group) stepDownOthers(from *Machine, now time.Time) {
	if g == nil {
		return
	}

	for _, m := range g.members {
		if m != from && m.state == Master {
			m.resign(now, "another member of its sync group has stepped down")
		}
	}
}

// State returns the GroupState of the members.
func (g *Group) State() State { return GroupState(g.members, (*Machine).State) }

// GroupState returns FAULT if any member of a sync group is in FAULT, the common state if all
// agree, and BACKUP otherwise. Members that have not started yet don't count.
func GroupState[M any](members []M, stateOf func(M) State) State {
	state := Init
	for _, m := range members {
		switch s := stateOf(m); {
		case s == Failed:
			return Failed
		case state == Init:
			state = s
		case s != Init && s != state:
			state = Backup
		}
	}

	return state
}
