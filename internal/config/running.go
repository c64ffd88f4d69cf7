package config

import (
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Running is the state of a virtual server in a running director, for the dumps and SNMP.
type Running struct {
	Quorum  bool
	Servers []RunningServer // in the order of the configuration
}

// RunningServer is the state of a real server in a running director.
type RunningServer struct {
	Alive  bool
	Set    bool            // it is in the pool, even if with weight 0
	Weight int32           // its weight while it is alive
	Checks []checker.State // in the order of the configuration
}

// RunningVRRP is the state of VRRP in a running director. Its maps go by name, and lack the trackers that nothing uses.
type RunningVRRP struct {
	Routers                        map[string]*vrrp.Status
	Scripts, Files, Processes, BFD map[string]RunningTracker
}

// RunningTracker is the state of a tracked script, file, process or BFD session.
type RunningTracker struct {
	Known   bool // it has a result
	Healthy bool
	Number  int // the file's value, or the number of processes
}
