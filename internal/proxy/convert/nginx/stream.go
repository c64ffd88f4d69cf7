package nginx

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// stream translates a stream block into sites that pass connections on. The block shares no upstreams
// or maps with the http block.
func (im *importer) stream(block *directive) {
	im.upstreams = map[string]*upstream{}
	im.pools = map[poolKey]string{}
	im.blocks = map[string]*directive{}
	block.Translate()

	rest, servers := im.definitions(block.block)
	outer := im.streamSettings(defaults(), rest)
	var all []*server
	for _, d := range servers {
		sv := im.newServer(d)
		sv.rest = &location{directive: d}
		rest = nil
		for _, child := range d.block {
			switch child.name {
			case "listen":
				sv.readListen(child)
			case "proxy_pass":
				sv.rest.pass = child
			default:
				rest = append(rest, child)
			}
		}

		sv.settings = im.streamSettings(outer, rest)
		sv.rest.settings = sv.settings
		all = append(all, sv)
	}

	im.joinListeners(all)
	for _, sv := range all {
		sv.addStreamSite()
	}
}

func (im *importer) streamSettings(parent settings, list []*directive) settings {
	own := func(d *directive) bool {
		return d.valid &&
			slices.Contains([]string{"proxy_timeout", "proxy_protocol", "proxy_ssl", "ssl_preread", "proxy_next_upstream"}, d.name)
	}

	s := im.settings(parent, slices.DeleteFunc(slices.Clone(list), own))
	for _, d := range list {
		if own(d) {
			s.one[d.name] = d
			d.Translate()
		}
	}

	return s
}

func (sv *server) addStreamSite() {
	s := scope{tables: sv.given.tables, vars: map[string]model.Template{"ssl_preread_server_name": ""}, at: sv.rest}
	if sv.settings.on("ssl_preread") {
		s.vars["ssl_preread_server_name"] = "{sni}"
	}

	var g model.Guards
	ok := access(sv.settings.lists["allow"], &g) && !sv.settings.isClosed()

	rules, err := sv.streamRules(&s)
	if err != nil {
		cmp.Or(sv.rest.pass, sv.block).Close("%v", err)
	}
	if err != nil || !ok {
		g = model.Guards{Deny: convert.Everyone}
		rules = nil
	}

	site := model.Site{At: sv.block.At(), Hosts: []string{"*"}, TCP: true}
	sv.SetRules(&site, rules)
	site.Guards = g
	site.Default.Transfer.Tunnel = cmp.Or(sv.settings.use("proxy_timeout").time(), 10*time.Minute)

	first := len(sv.Config.Sites)
	for _, l := range sv.listens {
		if sv.hasOneFamily(l) {
			l.Refuse("%v", convert.ErrOneFamily)
		} else {
			sv.addListener(site, first, site.Hosts, l.Listener)
		}
	}
}

// streamRules translates a proxy_pass whose address is fixed, or comes from a map of the name in the TLS handshake.
func (sv *server) streamRules(s *scope) (rules []model.Rule, err error) {
	if sv.rest.pass == nil {
		return nil, errors.New("expected a proxy_pass")
	}

	address, err := s.expand(sv.rest.pass.arg(0))
	if err != nil {
		return nil, err
	}

	cases := []model.Case{{Pattern: "*", Value: address}}
	if m := s.only(address); m != nil && m.Of == "{sni}" {
		cases = append(slices.Clone(m.Cases), model.Case{Pattern: "*", Value: m.Default})
		s.need(address)
	}

	for _, c := range cases {
		r := model.Rule{At: sv.rest.pass.At()}
		globs := []string{c.Pattern}
		if c.Regex {
			globs = pattern{text: c.Pattern}.globs()
		}

		target, rest := literal(c.Value)
		if rest != "" || globs == nil || c.Pattern == "" {
			return nil, errors.New("expected a fixed address, or a map from $ssl_preread_server_name to such, whose names globs can say")
		} else if c.Pattern != "*" {
			r.When = []model.Condition{{On: model.Host, Patterns: globs}}
		}

		if target == "" {
			r.Guards.Deny = convert.Everyone
		} else if r.Actions.Pool, err = sv.pool(sv.streamKey(target)); err != nil {
			return nil, err
		}

		rules = append(rules, r)
	}

	sv.rest.pass.Translate()
	return rules, nil
}

func (sv *server) streamKey(target string) poolKey {
	k := sv.poolKey(&sv.settings, "proxy", target, sv.settings.on("proxy_ssl"))
	k.stream = true

	if k.next != "off" {
		k.next = ""
	}
	if sv.settings.on("proxy_protocol") {
		k.sendProxy = 1
	}

	return k
}
