package realserver

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
)

// drift returns one sentence for each ARP sysctl or VIP that no longer matches the Config. It checks nothing else,
// because it runs twice a second.
func drift(h host, cfg Config) ([]string, error) {
	var found []string
	if slices.ContainsFunc(cfg.VIPs, netip.Addr.Is4) {
		for _, s := range arpSysctls {
			value, err := h.sysctl(s.name)
			if err != nil {
				return nil, err
			}
			if !slices.Contains(s.safe, value) {
				found = append(found, fmt.Sprintf("%s was %s, and is %s again",
					filepath.Base(s.name), value, s.safe[0]))
			}
		}
	}

	present, err := h.vips()
	if err != nil {
		return nil, err
	}

	for _, vip := range cfg.VIPs {
		if !slices.Contains(present, vip) {
			found = append(found, fmt.Sprintf("%v was gone from lo, and is back", vip))
		}
	}

	return found, nil
}
