package datapath

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A survey compares the data path's hooks, interface maps and sysctls with what the host's interfaces call for. Taking
// one changes nothing, and needs no lock.
type survey struct {
	*attach.Survey
	staleDevices bool // the maps describe interfaces that have changed or are gone
	staleSysctl  bool
	noRouteDrops uint64
}

func (f folder) survey(v *view, n attach.Needs) (s *survey, err error) {
	s = &survey{staleSysctl: !forwardingIsSet()}

	t := &Table{view: v}
	s.Survey, err = attach.TakeSurvey(f.Folder, v.maps.Doors, n, t.vipsAndNATServers)
	if err != nil {
		return nil, err
	}

	changes, err := compareDevices(v.maps, s.Devices, s.Actual)
	if err != nil {
		return nil, err
	}

	actual, desired, err := compareVLANs(v.maps, s.Devices, s.Actual)
	if err != nil {
		return nil, err
	}
	s.staleDevices = !changes.empty() || !actual.equal(desired)

	var perCPU []uint64
	if err := v.maps.Outcomes.Lookup(uint32(directorOutcomeOUTCOME_DROP_NO_ROUTE), &perCPU); err != nil {
		return nil, fmt.Errorf("read the counters: %w", err)
	}
	for _, n := range perCPU {
		s.noRouteDrops += n
	}

	return s, nil
}

func (s *survey) inSync() bool { return s.Survey.InSync() && !s.staleDevices && !s.staleSysctl }

// vipsAndNATServers is an attach.ServicesFunc.
func (t *Table) vipsAndNATServers() (map[netip.Addr]bool, []netip.Addr, error) {
	vips := map[netip.Addr]bool{}
	err := t.eachService(func(key directorServiceKey, _ *directorService) {
		if !key.isMark() {
			vips[netip.AddrFrom16(key.Addr.Byte).Unmap()] = true
		}
	})
	if err != nil {
		return nil, nil, err
	}

	servers := map[netip.Addr]bool{} // thousands of services may share a few servers
	rows := t.servers()
	for i := range rows {
		d := &rows[i]
		if d.Flags&destAvailable != 0 && lvs.Forwarding(d.Forwarding).Translates() {
			servers[d.address()] = true
		}
	}

	return vips, slices.Collect(maps.Keys(servers)), nil
}
