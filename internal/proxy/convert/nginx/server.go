package nginx

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A server is a server block.
type server struct {
	*importer
	block      *directive
	settings   settings
	listens    []*listen
	written    []*listen // all for TCP, the refused ones too
	names      []hostName
	unnamed    bool // a name that requests can have was refused
	usurps     bool // Drover would give it requests of another server
	script     []*directive
	top, named []*location
	rest       *location // for the paths that no other has
	given      scope     // the variables before the script

	// What the block has somewhere: a rewrite that does not redirect, that or try_files, an
	// internal location, and a script that needs the label tested.
	rewrites, movesPaths, hasInternal, testsFiles bool

	entries []entry
	setters []*location // those that set a variable
	rules   []model.Rule
	labels  int
	doubles bool // a rule gives the label doubled
}

// A listen is a listen directive.
type listen struct {
	*convert.Line
	model.Listener
	isDefault bool
	family    convert.Family // of a wildcard that takes only one
}

func (im *importer) newServer(block *directive) *server {
	block.Translate()
	return &server{
		importer: im,
		block:    block,
		given:    scope{tables: &tables{importer: im}, vars: map[string]model.Template{}},
	}
}

func (im *importer) readServer(block *directive, parent settings) *server {
	sv := im.newServer(block)
	sv.rest = &location{directive: block, text: "/"}
	var rest, locations []*directive

	listens := false
	allTLS := false
	unsure := false
	first := ""
	for _, d := range block.block {
		switch d.name {
		case "listen":
			sv.readListen(d)
			listens = true
		case "ssl":
			allTLS = d.arg(0) == "on"
			d.Translate()
		case "server_name":
			first = cmp.Or(first, d.arg(0))
			unsure = !sv.readNames(d) || unsure
		case "location":
			locations = append(locations, d)
		case "if", "set", "return", "rewrite", "break":
			sv.script = append(sv.script, d)
		case "try_files":
			sv.rest.try = d
		default:
			rest = append(rest, d)
		}
	}

	if !listens {
		sv.listens = []*listen{{Line: block.Line, Listener: model.Listener{Address: "0.0.0.0:80"}}}
		sv.written = slices.Clone(sv.listens)
	}

	for _, l := range sv.listens {
		l.TLS = l.TLS || allTLS
	}

	sv.settings = im.settings(parent, rest)
	sv.settings.closed = sv.settings.closed || unsure
	sv.rest.settings = sv.settings
	sv.given.vars["server_name"] = route.QuoteTemplate(strings.TrimPrefix(first, "."))
	sv.top = sv.readLocations(locations, sv.settings)

	return sv
}

func listenAddress(text string) (string, error) {
	if strings.HasPrefix(text, model.UnixPrefix+"/") {
		return text, nil
	}
	if strings.Trim(text, "0123456789") == "" {
		text = ":" + text
	}

	host, port, err := convert.SplitAddress(text)
	if err != nil {
		return "", err
	}

	return convert.ListenAddress(host, cmp.Or(port, 80))
}

func (sv *server) readListen(d *directive) {
	address, err := listenAddress(d.arg(0))
	l := &listen{Line: d.Line, Listener: model.Listener{Address: address}, family: family(d, address)}

	if slices.Contains(d.args, "quic") {
		d.Note("Drover has no HTTP/3, so clients stay with TCP")
		return
	}

	if !strings.HasPrefix(d.arg(0), model.UnixPrefix) {
		sv.written = append(sv.written, l)
	}
	if err != nil {
		d.Refuse("%v", err)
		return
	}

	for _, arg := range d.args[1:] {
		switch key, _, _ := strings.Cut(arg, "="); key {
		case "ssl":
			l.TLS = true
		case "default_server", "default":
			l.isDefault = true
		case "proxy_protocol":
			l.AcceptProxy = convert.Everyone
			d.Refuse("name the balancers after accept_proxy")
			return
		case "ipv6only", "http2", "reuseport", "backlog", "deferred", "so_keepalive", "rcvbuf", "sndbuf", "fastopen", "bind":
		default:
			d.Refuse("the proxy has nothing like %q", arg)
			return
		}
	}

	d.Translate()
	sv.listens = append(sv.listens, l)
}

// readNames adds the names of a server_name. It returns false if its globs match more hosts than nginx does.
func (sv *server) readNames(d *directive) (exact bool) {
	exact = true
	add := func(regexp bool, globs ...string) {
		for _, glob := range globs {
			if glob == "*" { // which would stand for the default server
				glob = "?*"
			}
			sv.names = append(sv.names, hostName{d, glob, regexp})
		}
	}

	for _, name := range d.args {
		switch lower := strings.ToLower(name); {
		case name == "" || name == "_":
		case strings.HasPrefix(name, "~"):
			globs, ok := convert.Globs(strings.ReplaceAll(lower[1:], "(?p<", "(?P<"))
			add(true, globs...)
			exact = exact && ok && lower == strings.ReplaceAll(name, "(?P<", "(?p<")
			sv.nameGroups(name[1:])
		case strings.ContainsAny(name, "$:/ {}[?\\"):
			d.Refuse("%q: expected a host name", name)
			sv.unnamed = sv.unnamed || lower == "$hostname" || name[0] == '['
		case strings.HasSuffix(name, "."):
			d.Note("in nginx, a name with a final dot matches no request")
		case strings.HasPrefix(name, "."):
			add(false, lower[1:], "*"+lower)
		default:
			add(false, lower)
		}
	}

	d.Translate()
	if !exact {
		d.Close("globs can't say this regular expression")
	}

	return exact
}

// joinListeners makes one listener of the IPv4 and IPv6 wildcards of a port, and spreads ssl to all
// servers of an address. It removes the listeners that Drover can't open.
func (im *importer) joinListeners(servers []*server) {
	dual, tls := map[string]bool{}, map[string]bool{}
	var all []*listen
	for _, sv := range servers {
		all = append(all, sv.listens...)
	}

	for _, l := range all {
		if host, port, _ := net.SplitHostPort(l.Address); host == "::" {
			dual[port] = true
		}
	}

	for _, l := range all {
		if host, port, _ := net.SplitHostPort(l.Address); dual[port] && (host == "::" || host == "0.0.0.0") {
			l.Address = ":" + port
		}
		tls[l.Address] = tls[l.Address] || l.TLS
	}

	for _, sv := range servers {
		sv.listens = slices.DeleteFunc(sv.listens, func(l *listen) bool {
			l.TLS = tls[l.Address]
			if l.TLS && (len(sv.settings.keys) == 0 || len(sv.settings.keys) != len(sv.settings.certificates)) {
				l.Refuse("this address has TLS, but the server lacks a certificate or a key")
			} else if err := im.Claim(l.Listener); err != nil {
				l.Refuse("%v", err)
			}

			return l.Outcome == convert.Refused
		})
	}
}

// addSites adds a site for each server, or several if it has other hosts on one address than on another.
func (im *importer) addSites(servers []*server) {
	fallback := map[string]*server{}
	marked := map[string]bool{}
	for _, sv := range servers {
		for _, l := range sv.listens {
			if fallback[l.Address] == nil || l.isDefault && !marked[l.Address] {
				fallback[l.Address] = sv
				marked[l.Address] = l.isDefault
			}
		}
	}

	taken := map[[2]string]bool{}
	for _, sv := range servers {
		sv.translate()
		base := model.Site{
			At:     sv.block.At(),
			Guards: model.Guards{MaxBody: sv.settings.maxBody},
			Maps:   sv.given.needed(),

			MaxClientRequests: sv.settings.perClient.most,
			ClientZone:        sv.settings.perClient.zone,
		}

		im.SetRules(&base, append(sv.familyRules(servers), sv.rules...))
		shareFiles(&base)

		first := len(im.Config.Sites)
		for _, l := range sv.listens {
			var hosts []string
			for _, n := range append(slices.Clone(sv.names), hostName{glob: "*"}) {
				name := n.glob
				key := [2]string{l.Address, name}
				if !taken[key] && (name != "*" || fallback[l.Address] == sv) {
					taken[key] = true
					hosts = append(hosts, name)
				}
			}

			if hosts != nil {
				sv.addListener(base, first, hosts, l.Listener)
			}
		}
	}
}

// addListener adds a listener to the server's site with these hosts. The server's sites begin at index first.
func (sv *server) addListener(base model.Site, first int, hosts []string, l model.Listener) {
	i := slices.IndexFunc(sv.Config.Sites[first:], func(s model.Site) bool { return slices.Equal(s.Hosts, hosts) })
	if i < 0 {
		base.Hosts = hosts
		i = len(sv.Config.Sites) - first
		sv.Config.Sites = append(sv.Config.Sites, base)
	}

	site := &sv.Config.Sites[first+i]
	site.Listen = append(site.Listen, l)

	if l.TLS && site.Certificates == nil {
		for i, file := range sv.settings.certificates {
			site.Certificates = append(site.Certificates, model.Certificate{File: file, KeyFile: sv.settings.keys[i]})
		}
	}
}
