package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

const (
	cloudflareHeader   = "CF-Connecting-IP"
	forwardedForHeader = "X-Forwarded-For"
)

// realIP has the settings of nginx's realip module. Drover has one list of trusted proxies and one header for all
// sites. It reads X-Forwarded-For recursively, unless client_ip_header names that header.
type realIP struct {
	from         []*directive // set_real_ip_from
	forwardedFor bool         // nginx's default header is X-Real-IP
	recursive    bool
}

// surveyRealIP notes what some block does, because Drover reads a client's address in one way for all sites.
func (im *importer) surveyRealIP(list []*directive) {
	(&directive{block: list}).walk(func(d *directive) {
		switch d.name {
		case "real_ip_header":
			im.readsForwardedFor = im.readsForwardedFor || strings.EqualFold(d.arg(0), forwardedForHeader)
		case "real_ip_recursive":
			im.readsRecursively = im.readsRecursively || d.arg(0) == "on"
		}
	})
}

// knowsClient reports whether Drover finds the client's address as nginx does, where a block
// depends on it. Otherwise it refuses the lines that would mean something else.
func (im *importer) knowsClient(s *settings) bool {
	var own, all netipx.IPSetBuilder
	for _, d := range s.realIP.from {
		if !s.realIP.forwardedFor {
			d.Close("nginx reads X-Real-IP by default, and the proxy only X-Forwarded-For")
			return false
		}

		if network, ok := convert.Network(d.arg(0)); ok {
			own.AddPrefix(network)
		}
	}

	for _, network := range im.Config.TrustedProxies {
		all.AddPrefix(network)
	}

	reason := "another block has a set_real_ip_from, which Drover would apply here too"
	if s.realIP.from != nil && !s.realIP.recursive && im.Config.ClientIPHeader == "" {
		reason = "another block has real_ip_recursive, which Drover would apply here too"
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
		} else if !strings.EqualFold(value, forwardedForHeader) {
			return errors.New("the proxy reads the client's address only from X-Forwarded-For")
		} else if !im.readsRecursively {
			im.Config.ClientIPHeader = forwardedForHeader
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

		d.Note("all sites trust the headers of this network")
	}

	return nil
}
