package examine

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Suggestion is a client_check for a virtual server that has none.
type Suggestion struct {
	VirtualServer string   `json:"virtual_server"` // as keepalived names it
	File          string   `json:"file"`
	Line          int      `json:"line"`  // where the virtual_server block begins
	Lines         []string `json:"lines"` // to add to the block
}

// schemeOfPort has the protocols of well-known ports. HTTPS gets only a handshake, because the site's name is unknown.
var schemeOfPort = map[uint16]checker.Scheme{
	25:   checker.SchemeSMTP,
	53:   checker.SchemeDNS,
	80:   checker.SchemeHTTP,
	443:  checker.SchemeTLS,
	465:  checker.SchemeTLS,
	587:  checker.SchemeSMTP,
	636:  checker.SchemeTLS,
	853:  checker.SchemeTLS,
	993:  checker.SchemeTLS,
	995:  checker.SchemeTLS,
	3306: checker.SchemeMySQL,
	8080: checker.SchemeHTTP,
	8443: checker.SchemeTLS,
}

// suggestChecks adds a client_check for each virtual server that lacks one, and whose protocol shows in the file.
func suggestChecks(r *Report, c *config.Config) {
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		if v.ClientCheck != nil {
			continue
		}

		if lines := suggestCheck(v); lines != nil {
			r.Suggestions = append(r.Suggestions, Suggestion{v.Name, v.At.File, v.At.Line, lines})
		}
	}
}

// suggestCheck prefers a health check's request, which the servers are known to answer.
func suggestCheck(v *config.VirtualServer) []string {
	at := slices.IndexFunc(v.Services, func(k lvs.ServiceKey) bool { return k.Addr.Port() != 0 })
	if at < 0 {
		return nil
	}

	service := v.Services[at]
	var drafts []draft
	if len(v.RealServers) > 0 {
		server := &v.RealServers[0]
		for i := range server.Checks {
			// A check of another port, such as a database's status page, says nothing of the service's protocol.
			if check := &server.Checks[i]; check.Addr.Port() == server.Destination.Addr.Port() {
				drafts = append(drafts, draftOf(check).withTimeout(check.Timing.Timeout))
			}
		}
	}

	for _, d := range append(drafts, draftOfPort(service.Addr.Port())) {
		visit := checker.NewVisit(d.url(service.Addr))
		if visit.Compile() == nil && config.Speaks(&visit, service.Protocol) {
			return d.lines(visit.URL)
		}
	}

	return nil
}

// A draft is a client_check that still lacks the service's address.
type draft struct {
	scheme  checker.Scheme // empty if no scheme fits
	host    string         // empty for the VIP
	path    string
	options []string
}

// anyAnswer is for a page that is a guess. A healthy site may redirect it, or not have it.
const anyAnswer = "status_code 200-499"

// specialSigns mean something to keepalived.conf, so a suggestion copies no text that has them.
const specialSigns = `#!${}"\`

// withTimeout returns the draft with a health check's connect_timeout, if that timeout is above the default.
func (d draft) withTimeout(timeout time.Duration) draft {
	if timeout > config.DefaultConnectTimeout {
		d.options = append(d.options, fmt.Sprint("connect_timeout ", min(timeout, checker.LongestVisitTimeout).Seconds()))
	}
	return d
}

func draftOfPort(port uint16) draft {
	d := draft{scheme: schemeOfPort[port]}
	if d.scheme.IsHTTP() {
		d.options = []string{anyAnswer}
	}
	return d
}

func draftOf(c *checker.Check) draft {
	switch {
	case c.HTTP != nil:
		return draftOfPage(c)
	case c.SMTP != nil && c.SMTP.HELO != "" && !strings.ContainsAny(c.SMTP.HELO, specialSigns+" "):
		return draft{scheme: checker.SchemeSMTP, options: []string{"helo_name " + c.SMTP.HELO}}
	case c.SMTP != nil:
		return draft{scheme: checker.SchemeSMTP}
	case c.DNS != nil && c.DNS.Type != "SOA":
		return draft{scheme: checker.SchemeDNS, host: c.DNS.Name, options: []string{"type " + c.DNS.Type}}
	case c.DNS != nil:
		return draft{scheme: checker.SchemeDNS, host: c.DNS.Name}
	case c.UDP != nil && c.UDP.Require && len(c.UDP.Payload) > 0:
		return draft{scheme: checker.SchemeUDP, options: []string{fmt.Sprintf("payload %x", c.UDP.Payload)}}
	case c.UDP != nil && c.UDP.Require:
		return draft{scheme: checker.SchemeUDP}
	case c.Dialog != nil && c.Dialog.Protocol == "mysql":
		return draft{scheme: checker.SchemeMySQL}
	}

	return draft{}
}

func draftOfPage(c *checker.Check) draft {
	page := &c.HTTP.URLs[0]
	d := draft{scheme: checker.SchemeHTTP, host: cmp.Or(page.VirtualHost, c.HTTP.VirtualHost)}
	if host, _, err := net.SplitHostPort(d.host); err == nil && !strings.Contains(host, ":") {
		d.host = host
	}
	if c.Kind == checker.KindSSL {
		d.scheme = checker.SchemeHTTPS
	}

	// A query may hold a secret.
	if !strings.HasPrefix(page.Path, "/") || strings.ContainsAny(page.Path, specialSigns+"?") {
		d.options = []string{anyAnswer}
		return d
	}

	d.path = page.Path
	for _, r := range page.Status {
		if r.From < 200 || r.To > 299 {
			d.options = []string{"status_code " + strings.Trim(fmt.Sprint(page.Status), "[]")}
		}
	}

	return d
}

// url returns the URL for a service. It names the port unless the scheme implies it, since a group needs that.
func (d draft) url(service netip.AddrPort) string {
	host := d.host
	switch {
	case host != "":
	case d.scheme == checker.SchemeDNS:
		host = "."
	case service.Addr().Is6():
		host = "[" + service.Addr().String() + "]"
	default:
		host = service.Addr().String()
	}

	url := string(d.scheme) + "://" + host
	if (&checker.Visit{URL: url}).Port() != service.Port() {
		url += fmt.Sprint(":", service.Port())
	}
	if d.scheme.IsHTTP() {
		url += cmp.Or(d.path, "/")
	}

	return url
}

func (d draft) lines(url string) []string {
	if len(d.options) == 0 {
		return []string{"client_check " + url}
	}

	lines := []string{"client_check " + url + " {"}
	for _, option := range d.options {
		lines = append(lines, "    "+option)
	}

	return append(lines, "}")
}
