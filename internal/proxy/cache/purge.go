package cache

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A Filter selects stored responses. Exactly one of its fields is set. The scheme and port of a URL make no difference.
type Filter struct {
	URL    string `json:"url,omitempty"`    // without a query, it selects all queries
	Prefix string `json:"prefix,omitempty"` // a URL whose path is the beginning of theirs
	Site   string `json:"site,omitempty"`   // a host name, or one of a site's names as the file has it
	All    bool   `json:"all,omitempty"`
}

// Purge removes the responses that a filter selects, and returns their number. Responses that are on their way are not
// stored either.
func (c *Cache) Purge(f Filter) (int, error) {
	selects, err := f.compile()
	if err != nil {
		return 0, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	n := 0
	for a, r := range c.resources {
		for _, fetch := range r.fetches {
			fetch.void = fetch.void || selects(a, fetch.Site.Hosts)
		}
		if slices.ContainsFunc(r.entries, func(e *entry) bool { return selects(a, e.site) }) {
			n += c.removeWhere(a, func(e *entry) bool { return selects(a, e.site) })
		}
	}

	return n, nil
}

// Validate returns the error that Purge would.
func (f Filter) Validate() error {
	_, err := f.compile()
	return err
}

func (f Filter) compile() (selects func(a address, site []string) bool, err error) {
	switch f {
	case Filter{}:

	case Filter{All: true}:
		return func(address, []string) bool { return true }, nil

	case Filter{Site: f.Site}:
		if strings.Contains(f.Site, "/") {
			return nil, fmt.Errorf("%q: expected a host name, without scheme or path", f.Site)
		}
		name := route.HostName(f.Site)
		return func(a address, site []string) bool { return a.host == name || slices.Contains(site, name) }, nil

	case Filter{URL: f.URL}:
		want, err := parseAddress(f.URL)
		return func(a address, _ []string) bool {
			return a.host == want.host && a.path == want.path && (want.query == "" || a.query == want.query)
		}, err

	case Filter{Prefix: f.Prefix}:
		want, err := parseAddress(f.Prefix)
		if want.query != "" {
			err = fmt.Errorf("%q: expected a prefix without a query", f.Prefix)
		}

		return func(a address, _ []string) bool {
			return a.host == want.host && strings.HasPrefix(a.path, want.path)
		}, err
	}

	return nil, errors.New("expected one of a URL, a prefix, a site and all")
}

func parseAddress(text string) (address, error) {
	u, err := route.ParseURL(text)
	if err != nil {
		return address{}, err
	}

	path, ok := route.CleanPath(u.Path)
	if !ok {
		return address{}, fmt.Errorf("%q: its path is malformed", text)
	}

	return address{route.HostName(u.Host), path, u.Query}, nil
}

// Invalidate removes what a request may have changed, once a server has answered it with this status and header
// (RFC 9111, Section 4.4). path is the request's clean path.
func (c *Cache) Invalidate(r *route.Request, path string, status int, h message.Header) {
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace:
		return
	}

	if status >= 400 {
		return
	}

	changed := []address{addressOf(r, path)}
	for _, location := range slices.AppendSeq(slices.Collect(h.Values("Location")), h.Values("Content-Location")) {
		if u, err := (&url.URL{Scheme: r.Scheme, Host: r.Host, Path: path}).Parse(location); err == nil {
			if a, err := parseAddress(u.String()); err == nil && a.host == changed[0].host {
				changed = append(changed, a)
			}
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	for _, a := range changed {
		if r := c.resources[a]; r != nil {
			for _, f := range r.fetches {
				f.void = true
			}
			c.removeWhere(a, func(*entry) bool { return true })
		}
	}
}
