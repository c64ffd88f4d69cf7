package machines

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// differences compares the services that a takeover would move between two directors: those on a VIP that both run VRRP
// for, and firewall marks. Any other service may be meant for one director only. Missing services come first.
func differences(here, there *status.Snapshot) (list []status.Difference) {
	instances := sharedVIPs(here, there)
	if len(instances) == 0 {
		return nil
	}

	ours, theirs := servicesOf(here), servicesOf(there)
	all := maps.Clone(ours)
	maps.Copy(all, theirs)

	sameMarks := countMarks(ours) == countMarks(theirs) // directors that are real servers too often use a mark each
	for key := range all {
		d := status.Difference{Setting: status.SettingService}
		a, b := ours[key], theirs[key]
		switch instance := instances[key.Addr.Addr()]; {
		case key.Mark == 0 && instance == "", key.Mark != 0 && sameMarks && (a == nil || b == nil):
			continue
		case a == nil:
			d.There = key.Text()
		case b == nil:
			d.Here = key.Text()
		default:
			d = comparePools(a, b)
			if d.Setting == "" {
				continue
			}
		}

		d.Service = key.Text()
		d.Instance = instances[key.Addr.Addr()]
		list = append(list, d)
	}

	slices.SortFunc(list, func(a, b status.Difference) int {
		return cmp.Or(cmp.Compare(b.Setting, a.Setting), cmp.Compare(a.Service, b.Service)) // virtual_server sorts last
	})
	return list
}

// sharedVIPs maps each VIP that both directors run VRRP for to the name of our virtual router.
func sharedVIPs(here, there *status.Snapshot) map[netip.Addr]string {
	ours := map[netip.Addr]string{}
	shared := map[netip.Addr]string{}

	for i := range here.VRRP {
		for _, vip := range here.VRRP[i].Addresses {
			ours[vip] = here.VRRP[i].Name
		}
	}

	for i := range there.VRRP {
		for _, vip := range there.VRRP[i].Addresses {
			if name, ok := ours[vip]; ok {
				shared[vip] = name
			}
		}
	}

	return shared
}

// servicesOf maps each configured service to its virtual server. Names of virtual servers and
// groups don't count, so two files may arrange the same services differently.
func servicesOf(s *status.Snapshot) map[lvs.ServiceKey]*status.VirtualStatus {
	services := map[lvs.ServiceKey]*status.VirtualStatus{}
	for i := range s.VirtualServers {
		for _, text := range s.VirtualServers[i].Service {
			if key, err := lvs.ParseServiceKey(text); err == nil { // a later version may have other kinds
				services[key] = &s.VirtualServers[i]
			}
		}
	}

	return services
}

func countMarks(services map[lvs.ServiceKey]*status.VirtualStatus) (n int) {
	for key := range services {
		if key.Mark != 0 {
			n++
		}
	}
	return n
}

// comparePools returns the first difference between two virtual servers, or the zero value. It ignores weights, which
// may differ on purpose, and a found server that only one director knows so far.
func comparePools(a, b *status.VirtualStatus) status.Difference {
	ours, theirs := methodsOf(a), methodsOf(b)
	for i := range a.Servers {
		if addr := a.Servers[i].Address; theirs[addr] == "" && a.Servers[i].Found == nil {
			return status.Difference{Setting: status.SettingServer, Here: addr.String()}
		}
	}

	for i := range b.Servers {
		if addr := b.Servers[i].Address; ours[addr] == "" && b.Servers[i].Found == nil {
			return status.Difference{Setting: status.SettingServer, There: addr.String()}
		}
	}

	for i := range a.Servers {
		if addr := a.Servers[i].Address; theirs[addr] != "" && ours[addr] != theirs[addr] {
			return status.Difference{Setting: status.SettingMethod, Here: ours[addr], There: theirs[addr]}
		}
	}

	if a.Scheduler != b.Scheduler {
		return status.Difference{Setting: status.SettingScheduler, Here: a.Scheduler, There: b.Scheduler}
	}

	return status.Difference{}
}

// methodNames maps ipvsadm's names of the forwarding methods to their names in keepalived.conf.
var methodNames = map[string]string{"Route": "DR", "Masq": "NAT", "FullNat": "FNAT", "Tunnel": "TUN"}

func methodsOf(v *status.VirtualStatus) map[netip.AddrPort]string {
	methods := make(map[netip.AddrPort]string, len(v.Servers))
	for i := range v.Servers {
		methods[v.Servers[i].Address] = cmp.Or(methodNames[v.Servers[i].Forwarding], "another method")
	}
	return methods
}
