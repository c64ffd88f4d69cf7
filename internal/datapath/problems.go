package datapath

import (
	"net"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	sh "github.com/drover-lvs/drover/internal/text/shell"
)

// Problems describes what is currently wrong with the data path, and what to do about each problem. Dropped
// packets alone are not a problem: the counters don't say when they grew, and many drops are intended.
func (s *Status) Problems() []string {
	var found []string
	if len(s.Interfaces) == 0 && !s.Hookless {
		found = append(found, "it is attached to no interface: run drover datapath load")
	}

	for _, name := range s.Missing {
		found = append(found, name+" is missing: bring it back, or run drover datapath load if it is gone for good")
	}

	for _, name := range s.Down {
		found = append(found, name+" is down: check its cable, or run "+sh.Quote("ip", "link", "set", name, "up"))
	}

	for _, name := range s.Detached {
		found = append(found, name+" has lost its hook: run drover datapath load")
	}

	for _, name := range s.Excess {
		found = append(found, name+" has no hook: "+attach.ErrTooManyInterfaces.Error())
	}

	for _, name := range s.LRO {
		found = append(found, lroProblem(name))
	}

	for _, name := range s.KeepTags {
		found = append(found, tagProblem(name))
	}

	for _, i := range s.NeedTC {
		found = append(found, i.Name+" needs TC, because "+i.Why+": run drover datapath load")
	}

	if !s.ThisVersion {
		found = append(found, "another version loaded it: run drover datapath upgrade")
	}
	if s.Capacity > 0 && uint64(s.Connections)*100 >= uint64(s.Capacity)*95 {
		found = append(found, "the connection table is almost full: shorten the timeouts with ipvsadm --set, or load a larger table")
	}
	if s.ThisVersion && !s.HasPair { // another version's maps may be unread
		found = append(found, "lo is down or has lost its hook, which local clients and tunnels need: run drover datapath load")
	}

	return found
}

func lroProblem(card string) string {
	return card + " has LRO on, which makes packets too big to forward: run drover datapath load, which may reset its link"
}

func tagProblem(vlan string) string {
	return vlan + " keeps VLAN tags in its frames, so they are not balanced: run " +
		sh.Quote("ip", "link", "set", vlan, "type", "vlan", "reorder_hdr", "on")
}

func downAmong(interfaces []Interface) (names []string) {
	all, _ := net.Interfaces() // after an error, none is known to be down
	down := map[int]bool{}
	for _, link := range all {
		down[link.Index] = link.Flags&net.FlagRunning == 0
	}

	for _, i := range interfaces {
		if down[i.Index] {
			names = append(names, i.Name)
		}
	}
	return names
}
