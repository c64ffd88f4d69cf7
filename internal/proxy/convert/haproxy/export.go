package haproxy

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An exporter collects the lines of a haproxy.cfg. It finds blocks and limits through maps, so that its time is linear.
type exporter struct {
	*model.Config
	report convert.Report
	out    strings.Builder

	siteBlocks map[*model.Site][]*block
	poolBlocks map[string][]*block // by the name of the pool that they forward to
	tables     []*model.Limit
	tableOf    map[any]int     // the index in tables, by a limit's pointer, or with a zone by its value
	fastCGI    map[string]bool // by the pool's name
	reported   map[lack]bool
	blocks     int // so far
	lists      int // the named ACLs so far
	resolves   bool
}

// A lack is a setting that HAProxy can't express, at one place.
type lack struct {
	at      syntax.Position
	keyword string
}

// Export returns a configuration for HAProxy 2.6 or later. The report has only what HAProxy can't say.
func Export(c *model.Config) (string, *convert.Report) {
	e := &exporter{
		Config:     c,
		siteBlocks: map[*model.Site][]*block{},
		poolBlocks: map[string][]*block{},
		tableOf:    map[any]int{},
		fastCGI:    map[string]bool{},
		reported:   map[lack]bool{},
	}

	e.preamble()
	for i := range c.Pools {
		e.fastCGI[c.Pools[i].Name] = c.Pools[i].Protocol == model.FCGI
	}

	var listeners []model.Listener
	sitesAt := map[string][]*model.Site{}
	for i := range c.Sites {
		s := &c.Sites[i]
		if s.TCP {
			e.lacks(s.At, "mode", "the export has only HTTP sites: add a frontend in mode tcp")
			continue
		}

		e.addBlocks(s)

		for _, l := range s.Listen {
			if strings.HasPrefix(l.Address, model.UnixPrefix) {
				e.lacks(s.At, "listen", "in HAProxy, a client of a Unix socket has no address for the guards, so the socket is left out")
				continue
			}

			if sitesAt[l.Address] == nil {
				listeners = append(listeners, l)
			}

			sitesAt[l.Address] = append(sitesAt[l.Address], s)
		}
	}

	for _, l := range listeners {
		e.frontend(l, slices.Compact(sitesAt[l.Address]))
	}

	for i := range c.Pools {
		e.backend(&c.Pools[i])
	}

	for i, l := range e.tables {
		_, period := window(l)
		e.section("backend limit:%d", i)
		e.line("stick-table type ipv6 size 100k expire %s store http_req_rate(%[1]s)", milliseconds(period))
	}

	if e.resolves {
		e.section("resolvers system")
		e.line("parse-resolv-conf")
	}

	return strings.TrimPrefix(e.out.String(), "\n"), &e.report
}

func (e *exporter) section(format string, args ...any) {
	fmt.Fprintf(&e.out, "\n"+format+"\n", args...)
}

func (e *exporter) line(format string, args ...any) {
	fmt.Fprintln(&e.out, "   ", e.shorten(strings.TrimSpace(fmt.Sprintf(format, args...))))
}

// lacks reports a setting that the result lacks, once for each place.
func (e *exporter) lacks(at syntax.Position, keyword, reason string) {
	if l := (lack{at, keyword}); !e.reported[l] {
		e.reported[l] = true
		e.report.Add(at, keyword).Refuse("%s", reason)
	}
}

func (e *exporter) preamble() {
	e.section("global")
	if e.MaxConnections > 0 {
		e.line("maxconn %d", e.MaxConnections)
	}

	if e.AccessLog.Path == "-" {
		e.line("log stdout format raw local0")
	} else if e.AccessLog.Path != "" {
		e.line("log /dev/log local0")
		e.lacks(syntax.Position{}, "access_log", "HAProxy logs to syslog, in its own format")
	}

	e.line("tune.bufsize %d", max(e.MaxHeader, 16<<10))
	e.line("ssl-default-bind-options ssl-min-ver TLSv1.2")
	e.section("defaults")
	e.line("mode http")

	if e.AccessLog.Path != "" {
		e.line("log global")
		e.line("option httplog")
	}

	e.line("option redispatch 1")
	e.line("timeout client 60s")
	e.line("timeout server 60s")
	e.line("timeout tunnel 1h")
	e.line("timeout connect 5s")
	e.line("timeout http-request %s", milliseconds(e.HeaderTimeout))
	e.line("timeout http-keep-alive %s", milliseconds(e.IdleTimeout))

	if e.AccessLog.JSON || e.AccessLog.Format != "" {
		e.lacks(syntax.Position{}, "access_log", "HAProxy logs in its own format")
	}
	if e.ClientIPHeader != "" {
		e.lacks(syntax.Position{}, "client_ip_header", "the export skips all trusted addresses in X-Forwarded-For")
	}
	if e.MaxClientRequests > 0 || slices.ContainsFunc(e.Sites, func(s model.Site) bool { return s.MaxClientRequests > 0 }) {
		e.lacks(syntax.Position{}, "max_client_requests", "track src in a stick table with conn_cur instead")
	}
	if e.Metrics != "" {
		e.lacks(syntax.Position{}, "metrics", "HAProxy has metrics of its own, under other names")
	}
}

func milliseconds(d time.Duration) string {
	d = min(max(d, time.Millisecond), 24*24*time.Hour)
	if d%time.Second == 0 {
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return fmt.Sprintf("%dms", d.Milliseconds())
}

var escapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// quote returns a text as one word.
func quote(text string) string {
	switch {
	case text != "" && !strings.ContainsAny(text, " \t\r\n#\\'\"$"):
		return text
	case !strings.ContainsAny(text, "'\t\r\n"):
		return "'" + text + "'"
	}

	return `"` + escapes.Replace(text) + `"`
}

// bind adds the bind line of a listener, and reports whether HAProxy can open it.
func (e *exporter) bind(l model.Listener, sites []*model.Site) bool {
	host, port, _ := net.SplitHostPort(l.Address)
	words := []string{"bind", host + ":" + port}
	if host == "" {
		words = []string{"bind", ":::" + port, "v4v6"}
	}

	var files []string
	listed := map[string]bool{}
	for _, s := range sites {
		for _, c := range s.Certificates {
			switch {
			case !l.TLS:
			case c.Auto:
				e.lacks(s.At, "certificate", "HAProxy orders no certificates: add a crt from an ACME client")
			case c.KeyFile != "" && c.KeyFile != c.File && c.KeyFile != c.File+".key":
				e.lacks(s.At, "certificate", fmt.Sprintf("HAProxy looks for the key in %s.key: link %s there",
					c.File, c.KeyFile))
				fallthrough
			case !listed[c.File]:
				listed[c.File] = true
				files = append(files, "crt "+quote(c.File))
			}
		}
	}

	if l.TLS && files == nil {
		return false
	} else if l.TLS {
		words = slices.Concat(words, []string{"ssl"}, files, []string{"alpn h2,http/1.1"})
	}

	e.section("frontend on:%s", strings.NewReplacer("[", "", "]", "", "%", "-").Replace(strings.TrimPrefix(l.Address, ":")))
	e.line("%s", strings.Join(words, " "))

	if l.AcceptProxy != nil {
		e.line("tcp-request connection expect-proxy layer4 if %s", e.source(l.AcceptProxy))
	}

	return true
}
