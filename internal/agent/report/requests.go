package report

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/doctor/request"
)

// admitRequest lets a director ask for requests only to the VIPs that root has named on this machine.
func (p *part) admitRequest(q *request.Request) error {
	p.mu.Lock()
	named := p.settings.checked
	p.mu.Unlock()

	vip := q.To.Addr()
	if slices.Contains(named, vip) || slices.Contains(ownVIPs(p.host.Snapshot()), vip) || slices.Contains(recordedVIPs(), vip) {
		return nil
	}

	return fmt.Errorf(`its drover.conf lacks "client_check %s" in the block directors`, vip)
}

// recordedVIPs returns the VIPs that "drover realserver up" has set up.
func recordedVIPs() []netip.Addr {
	path, err := realserver.DefaultRecord()
	if err != nil {
		return nil
	}

	saved, err := realserver.SavedConfig(path)
	if err != nil {
		return nil
	}

	return saved.VIPs
}

func readChecked(s *settings, l *keyword.Line) error {
	words, err := l.Texts()
	for _, word := range words {
		vip, err := netip.ParseAddr(word)
		if err != nil || !vip.IsGlobalUnicast() || vip.Zone() != "" {
			return fmt.Errorf("%q: expected a VIP, without a port", word)
		}
		s.checked = append(s.checked, vip)
	}

	return err
}
