package convert

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Result is an imported configuration.
type Result struct {
	Report
	Config *model.Config

	pools     map[string]int // by name: the last number that was appended to the name, or 1
	listeners []model.Listener
}

// NewResult returns an empty result.
func NewResult() *Result { return &Result{Config: proxyconf.NewConfig(), pools: map[string]int{}} }

var (
	notInName = lazy.Compile(`[^A-Za-z0-9_.-]+`)
	dnsName   = lazy.Compile(`^([\w-]+\.)*\d*[A-Za-z][\w-]*$`)
	hostName  = lazy.Compile(`^[A-Za-z0-9_][A-Za-z0-9_.-]*$`)
)

// AddPool adds a pool, and returns its name, which it changes if that is invalid or taken.
func (r *Result) AddPool(p model.Pool) string {
	base := strings.Trim(notInName.ReplaceAllString(p.Name, "-"), "-._")
	if base == "" {
		base = "pool"
	}

	p.Name = base
	for r.pools[p.Name] > 0 {
		r.pools[base]++
		p.Name = fmt.Sprintf("%s-%d", base, r.pools[base])
	}

	r.pools[p.Name] = 1
	r.Config.Pools = append(r.Config.Pools, p)
	return p.Name
}

// AllowHeader raises the limit on a request's headers to size bytes, as far as the proxy can. It
// reports whether that has changed the limit.
func (r *Result) AllowHeader(size int64) bool {
	before := r.Config.MaxHeader
	r.Config.MaxHeader = max(before, int(min(size, 1<<20)))
	return r.Config.MaxHeader > before
}

// SplitAddress parses HOST, HOST:PORT or :PORT. The port is 0 if there is none.
func SplitAddress(text string) (host string, port uint16, err error) {
	host = text
	if name, digits, found := strings.CutLast(text, ":"); found && !strings.HasSuffix(text, "]") {
		number, err := strconv.ParseUint(digits, 10, 16)
		if err != nil || number == 0 {
			return "", 0, fmt.Errorf("%q: expected HOST:PORT", text)
		}
		host = name
		port = uint16(number)
	}

	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if _, err := netip.ParseAddr(host); err != nil && host != "" && host != "*" && !hostName.MatchString(host) {
		return "", 0, fmt.Errorf("%q: expected HOST:PORT", text)
	}

	return host, port, nil
}

// ListenAddress returns the address of a listener. An empty host and * stand for all IPv4 addresses.
func ListenAddress(host string, port uint16) (string, error) {
	switch host {
	case "", "*":
		host = "0.0.0.0"
	case "localhost":
		host = "127.0.0.1"
	}

	if addr, err := netip.ParseAddr(host); err == nil {
		return netip.AddrPortFrom(addr, port).String(), nil
	} else if !dnsName.MatchString(host) {
		return "", fmt.Errorf("%q: expected an IP address or a name to listen on", host)
	}

	return fmt.Sprint(strings.ToLower(host), ":", port), nil
}

// Claim records a listener. It returns an error if the listener can't be bound beside an earlier one.
func (r *Result) Claim(l model.Listener) error {
	host, port, _ := net.SplitHostPort(l.Address)
	wild := func(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }
	for _, other := range r.listeners {
		otherHost, otherPort, _ := net.SplitHostPort(other.Address)
		hostsOverlap := host != otherHost && (wild(host) || wild(otherHost))
		if port == otherPort && hostsOverlap {
			return fmt.Errorf("the proxy can't listen on both %s and %s", other.Address, l.Address)
		}
	}

	if !slices.ContainsFunc(r.listeners, func(other model.Listener) bool { return other.Address == l.Address }) {
		r.listeners = append(r.listeners, l)
	}

	return nil
}

// Text returns the configuration in Drover's language. It returns an error instead of a text that would not load.
func (r *Result) Text() (string, error) {
	if len(r.Config.Sites) == 0 {
		return "", errors.New("the file has no HTTP site that Drover can serve")
	}

	var out strings.Builder
	if err := proxyconf.Write(&out, r.Config); err != nil {
		return "", fmt.Errorf("write the configuration: %w", err)
	}

	if _, _, err := proxyconf.Parse("result", out.String()); err != nil {
		return "", fmt.Errorf("the result would not load: %w", err)
	}

	return out.String(), nil
}
