package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

const cloudflareHeader = "CF-Connecting-IP"

// realIP has the settings of nginx's realip module. Drover has one list of trusted proxies and one header for all
// sites, and always reads X-Forwarded-For recursively.
type realIP struct {
	from         []*directive // set_real_ip_from
	forwardedFor bool         // nginx's default header is X-Real-IP
	recursive    bool
}

// knowsClient reports whether Drover finds the client's address as nginx does, where a block
// depends on it. Otherwise it refuses the lines that would mean something else.
func (im *importer) knowsClient(s *settings) bool {
	var own, all netipx.IPSetBuilder
	everyone := false
	for _, d := range s.realIP.from {
		if !s.realIP.forwardedFor {
			d.Close("nginx reads X-Real-IP by default, and the proxy only X-Forwarded-For")
			return false
		}

		if network, ok := convert.Network(d.arg(0)); ok {
			own.AddPrefix(network)
			everyone = everyone || network.Bits() == 0
		}
	}

	for _, network := range im.Config.TrustedProxies {
		all.AddPrefix(network)
	}

	reason := "another block has a set_real_ip_from, which Drover would apply here too"
	if everyone && !s.realIP.recursive && im.Config.ClientIPHeader == "" {
		reason = "Drover skips all trusted addresses in X-Forwarded-For, so any client could forge its own"
	} else if slices.Equal(prefixes(&own), prefixes(&all)) {
		return true
	}

	guards := slices.DeleteFunc(slices.Concat(s.lists["allow"], s.lists["limit_req"]), func(d *directive) bool {
		return d.arg(0) == "all"
	})
	for _, d := range guards {
		d.Close("%s", reason)
	}

	return len(guards) == 0
}

// setRealIP applies a directive of the realip module.
func (im *importer) setRealIP(r *realIP, d *directive) error {
	value := d.arg(0)
	switch d.name {
	case "real_ip_recursive":
		r.recursive = value == "on"

	case "real_ip_header":
		r.forwardedFor = true
		if strings.EqualFold(value, cloudflareHeader) {
			if im.readsForwardedFor {
				return errors.New("another block reads X-Forwarded-For, and Drover has one such header for all sites")
			}
			im.Config.ClientIPHeader = cloudflareHeader
		} else if !strings.EqualFold(value, "X-Forwarded-For") {
			return errors.New("the proxy reads the client's address only from X-Forwarded-For")
		}

	default:
		network, ok := convert.Network(value)
		if !ok {
			return fmt.Errorf("%q: expected a network", value)
		}

		r.from = append(r.from, d)
		if !slices.Contains(im.Config.TrustedProxies, network) {
			im.Config.TrustedProxies = append(im.Config.TrustedProxies, network)
		}

		d.Note("all sites trust the headers of this network, as with real_ip_recursive")
	}

	return nil
}
