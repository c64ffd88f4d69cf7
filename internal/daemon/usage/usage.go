// Package usage measures how busy this machine is: its CPU, memory and network, and the CPU quotas of its servers.
package usage

import (
	"errors"
	"net"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// shortestSample is the minimum time between two samples. Without it, two directors that poll at once would get rates
// measured over a millisecond.
const shortestSample = 900 * time.Millisecond

// A Meter turns the kernel's counters into rates. Its zero value is ready to use.
type Meter struct {
	mu     sync.Mutex // protects what follows
	quotas quotas
	last   sample
	usage  *status.Usage
}

type sample struct {
	at         time.Time
	busy, idle float64           // seconds of CPU
	cards      map[int]traffic   // by interface index
	steal      float64           // seconds of CPU, part of busy
	softIRQ    map[int64]float64 // seconds of CPU, by core
	waited     waits
	groups     map[string]groupSample // the cgroups with a CPU quota, by path
	gauges     status.Usage
}

type traffic struct {
	received, sent uint64
	speed          uint64 // of the link, in bytes per second; 0 if unknown
}

// Read returns the load since the previous sample, or nil on the first call. If cgroups are named, only their CPU
// quotas count.
func (m *Meter) Read(cgroups []string) (*status.Usage, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if time.Since(m.last.at) < shortestSample {
		return m.usage, nil
	}

	now, err := takeSample()
	if errors.Is(err, netlink.ErrDumpInterrupted) { // an interface came or went
		return m.usage, nil
	} else if err != nil {
		return nil, err
	}

	m.quotas.addTo(&now, system{proc: "/proc", cgroups: "/sys/fs/cgroup"}, cgroups)
	if !m.last.at.IsZero() {
		m.usage = now.since(m.last)
	}

	m.last = now
	return m.usage, nil
}

func (s sample) since(old sample) *status.Usage {
	u := s.gauges
	if busy := s.busy - old.busy; busy > 0 {
		total := busy + max(0, s.idle-old.idle)
		u.CPU = busy / total
		u.Steal = share(s.steal-old.steal, total)
	}

	seconds := s.at.Sub(old.at).Seconds()
	u.Limit = busiest(s.groups, old.groups, seconds)
	u.Contained = u.Contained && u.Limit != nil
	u.Pressure = s.waited.since(old.waited, seconds)

	for index, is := range s.cards {
		if was, known := old.cards[index]; known && is.received >= was.received && is.sent >= was.sent {
			u.Received += uint64(float64(is.received-was.received) / seconds)
			u.Sent += uint64(float64(is.sent-was.sent) / seconds)
			u.Link = max(u.Link, share(float64(max(is.received-was.received, is.sent-was.sent)), float64(is.speed)*seconds))
		}
	}

	for core, is := range s.softIRQ {
		if was, known := old.softIRQ[core]; known {
			u.SoftIRQ = max(u.SoftIRQ, share(is-was, seconds))
		}
	}

	return &u
}

// share returns part/whole, limited to the range from 0 to 1.
func share(part, whole float64) float64 {
	if whole <= 0 {
		return 0
	}
	return min(max(part/whole, 0), 1)
}

func takeSample() (sample, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return sample{}, err
	}

	stat, errStat := proc.Stat()
	memory, errMemory := proc.Meminfo()
	load, errLoad := proc.LoadAvg()
	links, errLinks := rtnl.Links()
	if err := errors.Join(errStat, errMemory, errLoad, errLinks); err != nil {
		return sample{}, err
	}

	cpu := stat.CPUTotal
	s := sample{
		at:     time.Now(),
		busy:   cpu.User + cpu.Nice + cpu.System + cpu.IRQ + cpu.SoftIRQ + cpu.Steal,
		idle:   cpu.Idle + cpu.Iowait,
		steal:  cpu.Steal,
		cards:  cards(links),
		gauges: status.Usage{Cores: len(stat.CPU), LoadAverage: load.Load1},
	}

	s.softIRQ = map[int64]float64{}
	for core, times := range stat.CPU {
		s.softIRQ[core] = times.SoftIRQ
	}

	total := memory.MemTotalBytes
	free := memory.MemAvailableBytes
	if total != nil && free != nil {
		s.gauges.MemoryTotal = *total
		s.gauges.MemoryUsed = *total - min(*total, *free)
	}

	return s, nil
}

// cards returns the traffic counters of the physical network cards, by interface index. Bonds, bridges and VLANs would
// count a packet twice. Without physical cards, as in a container, it returns the virtual cards.
func cards(links []netlink.Link) map[int]traffic {
	physical := map[int]traffic{}
	virtual := map[int]traffic{}
	for _, link := range links {
		a := link.Attrs()
		if a.Flags&net.FlagLoopback != 0 || a.Statistics == nil {
			continue
		}

		t := (traffic{received: a.Statistics.RxBytes, sent: a.Statistics.TxBytes})
		switch link.Type() {
		case "device":
			if w := words("/sys/class/net", a.Name, "speed"); len(w) == 1 { // in Mbit/s, or -1
				t.speed = uint64(max(0, number(w[0]))) * 1e6 / 8
			}
			physical[a.Index] = t
		case "veth", "macvlan", "ipvlan", "netkit":
			virtual[a.Index] = t
		}
	}

	if len(physical) > 0 {
		return physical
	}

	return virtual
}
