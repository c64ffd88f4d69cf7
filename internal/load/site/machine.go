package site

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Role is what a machine does for the site under test.
type Role string

// The values of Role.
const (
	RoleWeb       Role = "web server" // a real server of the service under test
	RoleDatabase  Role = "database"
	RoleBoth      Role = "web server and database"
	RoleOther     Role = "server" // of another service, or of an unknown one
	RoleDirector  Role = "director"
	RoleGenerator Role = "load generator"
)

// A Machine is one machine's mean load during a test.
type Machine struct {
	Name    string        `json:"name"`
	Role    Role          `json:"role"`
	Usage   *status.Usage `json:"load,omitempty"`    // absent if it has not reported
	Missing string        `json:"missing,omitempty"` // why reports are missing, for all or part of the test
	// Saturated is the resource that it ran out of, if any.
	Saturated *Shortage `json:"saturated,omitempty"`
	// BusyBefore means that it was short of the same resource before any load began.
	BusyBefore bool `json:"busy_before,omitempty"`
}

// A Shortage is a resource that a machine has run out of.
type Shortage struct {
	Resource string `json:"resource"` // cpu, cpu_limit, steal, softirq, network, memory or disk
	Text     string `json:"text"`     // the evidence, in plain words
}

// The levels at which a resource counts as used up. Queues grow steeply well before 100 %.
const (
	fullCPU, fullLink, fullMemory = 0.85, 0.85, 0.97
	memoryWait, diskWait          = 0.1, 0.5 // shares of the time in which a task waits
)

// shortage returns the resource that a machine has run out of, or nil. Memory comes first, because a machine that swaps
// also looks short of CPU and disk.
func shortage(u *status.Usage) *Shortage {
	short := func(resource, format string, args ...any) *Shortage {
		return &Shortage{resource, fmt.Sprintf(format, args...)}
	}
	switch busy := u.Busy(); {
	case u.Pressure.Memory >= memoryWait:
		return short("memory", "its programs waited for memory %.0f%% of the time", 100*u.Pressure.Memory)
	case u.Limit != nil && u.Limit.Used >= fullCPU:
		return short(string(status.ResourceLimit), "it used %.0f%% of its CPU quota of %.2g cores (cgroup %s)",
			100*u.Limit.Used, u.Limit.Cores, u.Limit.Group)
	case u.Link >= fullLink:
		return short("network", "its network link was %.0f%% full", 100*u.Link)
	case busy >= fullCPU && u.Steal > u.CPU/4:
		return short(string(status.ResourceSteal), "its CPU was %.0f%% busy, and the hypervisor took %.0f%% for other guests",
			100*busy, 100*u.Steal)
	case busy >= fullCPU:
		return short(string(status.ResourceCPU), "its CPU was %.0f%% busy", 100*busy)
	case u.SoftIRQ >= fullCPU && !u.Contained:
		return short("softirq", "one of its cores spent %.0f%% of its time on packets", 100*u.SoftIRQ)
	case u.Pressure.IO >= diskWait:
		return short("disk", "its programs waited for the disk %.0f%% of the time", 100*u.Pressure.IO)
	case u.Memory() >= fullMemory:
		return short("memory", "its memory was %.0f%% full", 100*u.Memory())
	}

	return nil
}

// roleOf says what a machine does for the named service.
func roleOf(m *status.Machine, s *status.Snapshot, service string) Role {
	const mysqlPort = 3306
	var web bool
	database := slices.ContainsFunc(m.Parts, func(p status.AgentPart) bool { return p.Name == "mariadb" })
	for _, v := range s.VirtualServers {
		for _, server := range v.Servers {
			if slices.Contains(m.Addresses, server.Address.Addr()) {
				web = web || slices.Contains(v.Service, service)
				database = database || v.Role != "" || server.Address.Port() == mysqlPort
			}
		}
	}

	switch {
	case web && database:
		return RoleBoth
	case web:
		return RoleWeb
	case database:
		return RoleDatabase
	}

	return RoleOther
}

// machinesOf returns the director and the machines that report to it, as one snapshot shows them.
func machinesOf(s *status.Snapshot, service string) (machines []Machine) {
	if len(s.Machines) == 0 {
		return nil
	}

	for i := range s.Machines {
		m := &s.Machines[i]
		machine := Machine{Name: m.Name, Role: roleOf(m, s, service), Missing: "its agent does not answer"}
		if m.State == status.Answers {
			machine.Usage = m.Usage
			machine.Missing = "its agent reports no load"
		}

		machines = append(machines, machine)
	}

	return append(machines, Machine{
		Name:    cmp.Or(s.Router, "director"),
		Role:    RoleDirector,
		Usage:   s.Usage,
		Missing: "it reports no load",
	})
}

// namesOf returns the names of the machines, by address.
func namesOf(s *status.Snapshot) map[netip.Addr]string {
	names := map[netip.Addr]string{}
	for _, m := range s.Machines {
		for _, address := range m.Addresses {
			if m.Name != address.String() {
				names[address] = m.Name
			}
		}
	}

	return names
}
