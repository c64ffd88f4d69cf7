package route

import (
	"fmt"
	"net/netip"
	"strings"
)

// hosts finds the sites of one listener.
type hosts struct {
	exact    map[string]*Site
	suffixes map[string]*Site // ".example.com" for *.example.com
	longest  int              // bytes in the longest suffix
	globs    []hostGlob       // in the file's order
	rest     *Site            // of "*"
}

type hostGlob struct {
	pattern pattern
	site    *Site
}

// HostName returns a Host header in lower case, without its port, its final dot and the brackets of an IPv6 address.
func HostName(host string) string {
	if strings.HasPrefix(host, "[") {
		host, _, _ = strings.Cut(host[1:], "]")
		if a, err := netip.ParseAddr(host); err == nil { // it has many spellings
			return a.WithZone("").String()
		}
	} else if i := strings.IndexByte(host, ':'); i >= 0 {
		host = host[:i]
	}

	for strings.HasSuffix(host, ".") {
		host = host[:len(host)-1]
	}

	return strings.ToLower(host)
}

// Site returns the site of a Host header or TLS server name on a listener, or nil if there is none.
func (t *Table) Site(listener, host string) *Site {
	s, _ := t.listeners[listener].find(HostName(host))
	return s
}

// find returns the site of a name, and the part of its pattern that matched.
func (h *hosts) find(name string) (*Site, string) {
	if h == nil {
		return nil, ""
	}

	if s := h.exact[name]; s != nil {
		return s, name
	}

	for i := max(0, len(name)-h.longest); i < len(name); i++ {
		if name[i] != '.' {
			continue
		}
		if s := h.suffixes[name[i:]]; s != nil {
			return s, name[i:]
		}
	}

	for i := range h.globs {
		if g := &h.globs[i]; g.pattern.match(name) {
			return g.site, g.pattern.text
		}
	}

	return h.rest, "*"
}

// addHosts enters a site under each of its names, on each of its listeners.
func (t *Table) addHosts(s *Site) error {
	for _, l := range s.Listen {
		h := t.listeners[l.Address]
		if h == nil {
			h = &hosts{exact: map[string]*Site{}, suffixes: map[string]*Site{}}
			t.listeners[l.Address] = h
		}

		for _, name := range s.Hosts {
			other, err := h.add(name, s)
			if err != nil {
				return err
			}
			if other != nil && other != s {
				return fmt.Errorf("%s on %s already belongs to the site at %s", name, l.Address, Place(other.At, s.At))
			}
		}
	}

	return nil
}

// add enters a site under one name, and returns the site that had the name before.
func (h *hosts) add(name string, s *Site) (other *Site, err error) {
	switch {
	case name == "*":
		other = h.rest
		h.rest = s

	case !isGlob(name):
		other = h.exact[name]
		h.exact[name] = s

	case strings.HasPrefix(name, "*.") && !isGlob(name[1:]):
		other = h.suffixes[name[1:]]
		h.suffixes[name[1:]] = s
		h.longest = max(h.longest, len(name)-1)

	default:
		for _, g := range h.globs {
			if g.pattern.text == name {
				return g.site, nil
			}
		}

		p, err := compilePattern(name, true)
		if err != nil {
			return nil, err
		}

		h.globs = append(h.globs, hostGlob{p, s})
	}

	return other, nil
}
