package status

import (
	"fmt"
	"net/netip"
	"time"
)

// A LoadWeight says what weight_by_load does to a real server's weight, and why.
type LoadWeight struct {
	Percent int `json:"percent"` // how much of its weight it keeps, 5 to 100
	// Base is its weight by the file, the checks and an override. The quorum counts this weight.
	Base int32 `json:"weight_base"`
	// Full is its weight in the data path at 100 percent. While a server is lowered, small weights are scaled up in the whole pool.
	Full      int32     `json:"weight_full"`
	Reporting bool      `json:"reporting"`       // its agent's load reports arrive
	Load      float64   `json:"load"`            // the latest, 0 to 1
	Cause     *Overload `json:"cause,omitempty"` // why the weight was last lowered; absent at 100 percent
}

// An Overload describes a server that was much busier than the others of its pool.
type Overload struct {
	At       time.Time `json:"time"`
	Resource Resource  `json:"resource" jsonschema:"enum=cpu,enum=cpu_limit,enum=steal,enum=cpu_wait,enum=memory_wait,enum=io_wait"`
	Group    string    `json:"cgroup,omitempty"` // for cpu_limit
	Load     float64   `json:"load"`             // 0 to 1
	Others   float64   `json:"others"`           // the average load of the others
}

// String returns the cause in a few words: "CPU at 97%, others at 30%".
func (o *Overload) String() string {
	name := "CPU at"
	switch o.Resource {
	case ResourceLimit:
		name = "CPU quota at"
	case ResourceSteal:
		name = "CPU with steal at"
	case ResourceCPUWait:
		name = "CPU pressure at"
	case ResourceMemoryWait:
		name = "memory pressure at"
	case ResourceIOWait:
		name = "I/O pressure at"
	}

	if len(o.Group) > 1 {
		name = fmt.Sprintf("CPU quota of %s at", o.Group)
	}

	return fmt.Sprintf("%s %s, others at %s", name, percent(o.Load), percent(o.Others))
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

// A LoadTarget is a real server in a virtual server that has weight_by_load.
type LoadTarget struct {
	ID      ServerID
	Address netip.Addr
	Weight  int32 // before its load counts; 0 if it takes no new connections
	Fixed   bool  // an operator has set its weight
}
