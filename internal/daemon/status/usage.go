package status

// Usage is a machine's load over the last second.
type Usage struct {
	CPU         float64 `json:"cpu"` // the share of all cores that is in use, 0 to 1
	Cores       int     `json:"cores"`
	LoadAverage float64 `json:"load_average"`      // over one minute
	MemoryUsed  uint64  `json:"memory_used_bytes"` // without caches that the kernel can drop
	MemoryTotal uint64  `json:"memory_total_bytes"`
	Received    uint64  `json:"bytes_in_per_second"`
	Sent        uint64  `json:"bytes_out_per_second"`

	Steal    float64   `json:"steal,omitempty"`     // the share of all cores that the hypervisor gave to others; part of cpu
	SoftIRQ  float64   `json:"softirq,omitempty"`   // the share of the time that the busiest core spent on packets and other soft interrupts
	Link     float64   `json:"link,omitempty"`      // the share in use of the fullest network link; absent if the cards report no speed
	Pressure Pressure  `json:"pressure,omitzero"`   // in a container, that of the container
	Limit    *CPULimit `json:"cpu_limit,omitempty"` // the busiest CPU quota that applies to its servers
	// Contained means that the agent and the servers share a CPU quota, as in a container. Then cpu and cores describe the host.
	Contained bool `json:"contained,omitempty"`
}

// Memory returns the share of memory in use, from 0 to 1.
func (u *Usage) Memory() float64 { return min(1, float64(u.MemoryUsed)/float64(max(1, u.MemoryTotal))) }

// Pressure is the share of the time, 0 to 1, in which at least one task waited for a resource. It is zero if the kernel
// does not measure it.
type Pressure struct {
	CPU    float64 `json:"cpu"`
	Memory float64 `json:"memory"`
	IO     float64 `json:"io"`
}

// A CPULimit is the CPU quota of a cgroup, such as a container's or systemd's CPUQuota.
type CPULimit struct {
	Group     string  `json:"cgroup"` // "/system.slice/nginx.service"
	Cores     float64 `json:"cores"`
	Used      float64 `json:"used"`      // the share of the quota that is in use, 0 to 1
	Throttled float64 `json:"throttled"` // the share of the quota's periods in which it ran out, 0 to 1
}

// A Resource is something that a machine can run short of.
type Resource string

// The values of Resource.
const (
	ResourceCPU        Resource = "cpu"
	ResourceLimit      Resource = "cpu_limit" // the quota of a cgroup
	ResourceSteal      Resource = "steal"     // the CPU, of which the hypervisor takes much
	ResourceCPUWait    Resource = "cpu_wait"
	ResourceMemoryWait Resource = "memory_wait"
	ResourceIOWait     Resource = "io_wait"
)

// Busy returns how much is in use of the CPU time that the machine's servers can get, from 0 to 1.
func (u *Usage) Busy() float64 {
	_, share := u.cpu()
	return share
}

func (u *Usage) cpu() (Resource, float64) {
	switch {
	case u.Limit != nil && (u.Contained || u.Limit.Used > u.CPU):
		return ResourceLimit, u.Limit.Used
	case u.Steal > u.CPU/4:
		return ResourceSteal, u.CPU
	}

	return ResourceCPU, u.CPU
}

// Scarcest returns the resource that the machine is shortest of, with the share that is in use, or
// the share of the time that tasks wait for it.
func (u *Usage) Scarcest() (Resource, float64) {
	scarcest, most := u.cpu()
	if u.Pressure.CPU > most && most < 0.9 { // a full CPU explains the wait
		scarcest = ResourceCPUWait
		most = u.Pressure.CPU
	}

	if u.Pressure.Memory > most {
		scarcest = ResourceMemoryWait
		most = u.Pressure.Memory
	}

	if u.Pressure.IO > most {
		scarcest = ResourceIOWait
		most = u.Pressure.IO
	}

	return scarcest, most
}
