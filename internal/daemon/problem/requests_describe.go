package problem

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Found is a problem that still needs the value $director.
type Found struct {
	Code   status.Code
	Since  time.Time
	Values status.Values
}

// OfRequests returns the problems of a client_check: one for each failing server, or one for all if none works. name
// returns the name of a server's machine, or its address.
func OfRequests(c *status.ClientCheck, name func(netip.Addr) string) (found []Found) {
	if c.Unsent != "" && len(c.Failures) == 0 {
		return []Found{{Code: RequestNotSent, Values: status.Values{
			"service": c.Service.String(),
			"via":     c.Name(),
			"url":     c.URL,
			"reason":  c.Unsent,
		}}}
	}

	var servers []netip.Addr
	for i := range c.Failures {
		if s := c.Failures[i].Server; s.IsValid() && !slices.Contains(servers, s) {
			servers = append(servers, s)
		}
	}

	all := len(servers) > 1 && len(servers) >= min(c.Servers, 3) // a round reaches three
	if all {
		servers = nil
	}

	for _, server := range append(servers, netip.Addr{}) {
		failures := slices.DeleteFunc(slices.Clone(c.Failures), func(f status.RequestFailure) bool {
			return !all && f.Server != server
		})
		if len(failures) == 0 {
			continue
		}

		p := ofFailures(c, failures, server.IsValid())
		if server.IsValid() {
			at := name(server)
			p.Values["machine"] = at
			p.Values["address"] = server.String()
			p.Values["server"] = at
			set(p.Values, "via", c.Name()+" (server "+at+")", c.Name()+"（服务器 "+at+"）")
			set(p.Values, "place", at, at)
		}

		found = append(found, p)
	}

	return found
}

// ofFailures returns the problem for failures that belong together. Silence is critical only if two machines meet it
// without a router, because a filter may apply to one sender, or to requests that turn round at the router.
func ofFailures(c *status.ClientCheck, failures []status.RequestFailure, oneServer bool) Found {
	shown := &failures[0]
	since := failures[0].Since
	count := 0
	var senders, straight []string
	for i := range failures {
		f := &failures[i]
		count += f.Count

		if f.Since.Before(since) {
			since = f.Since
		}
		if f.Stage.Responded() {
			shown = f
		}

		senders = append(senders, f.From)
		if !f.Router.IsValid() {
			straight = append(straight, f.From)
		}
	}

	slices.Sort(senders)
	senders = slices.Compact(senders)
	v := status.Values{
		"service": c.Service.String(),
		"vip":     c.Service.Addr().String(),
		"url":     c.URL,
		"from":    strings.Join(senders, ", "),
		"via":     c.Name(),
		"stage":   string(shown.Stage),
		"count":   strconv.Itoa(count),
	}

	if c.UDP {
		v["protocol"] = "udp"
	}

	scheme := (&checker.Visit{URL: c.URL}).Scheme()
	requestWords{v, c, shown, scheme}.say()

	passes := func(w status.RequestWay) bool { return !w.ByRouter && w.Passed.After(since) }
	switch {
	case refusesSender(scheme, shown):
		return Found{RequestFailsFrom, since, v}
	case shown.Stage.Responded():
		redirects := scheme.IsHTTP() && shown.Status/100 == 3
		if redirects && oneServer && c.Servers > 1 { // a client follows it, and may get to another server
			v[Tentative] = "true"
		}
		return Found{RequestWrong, since, v}
	case len(slices.Compact(slices.Sorted(slices.Values(straight)))) > 1:
		return Found{RequestFails, since, v}
	case len(straight) == 0 && !oneServer && slices.ContainsFunc(c.Ways, passes):
		v["router"] = shown.Router.String()
		v["machine"] = shown.Router.String()
		return Found{RequestFailsByRouter, since, v}
	}

	return Found{RequestFailsFrom, since, v}
}

// refusesSender reports whether a server has refused a request because of its source, so that clients may be served.
func refusesSender(scheme checker.Scheme, f *status.RequestFailure) bool {
	switch {
	case f.Stage != checker.WrongStatus:
		return false
	case scheme == checker.SchemeMySQL:
		return f.Status == checker.MySQLHostNotAllowed || f.Status == checker.MySQLHostBlocked
	case scheme == checker.SchemeDNS:
		return f.Status == dnsRefused
	case scheme == checker.SchemeSMTP:
		return f.Status/100 == 5 // a policy; a server in trouble says 421
	default:
		return false
	}
}

func set(v status.Values, name, english, chinese string) {
	v[name] = english
	v[name+InChinese] = chinese
}
