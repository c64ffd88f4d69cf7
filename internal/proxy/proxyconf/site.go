package proxyconf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// A site has what only a site block can set.
type site struct {
	model.Site
	undecided []int // the listeners that say neither tls nor plain
}

// The tables of a site and of the blocks in it. They contain themselves, so init builds them.
var siteTable, ruleTable keyword.Table[block]

func init() {
	ruleTable = strict(slices.Concat(conditionRows(), guardRows, actionRows))
	siteTable = slices.Concat(siteRows, ruleTable)
}

var siteRows = strict(keyword.Table[block]{
	{
		Name:    "listen",
		Values:  "[HOST:]PORT|unix:PATH [tls|plain] [accept_proxy NETWORK...]",
		Repeats: true,
		Read:    readListen,
		Help: "An address to serve the site on. Default: port 80, and with a certificate also 443, where `tls` is the default. " +
			"Peers in the networks of `accept_proxy` must send a PROXY protocol header. " +
			"Every user may connect to a Unix socket, unless its folder keeps them out. Its clients have the address `unix:`, which is 0.0.0.0",
	},
	modeRow,
	{
		Name:   "max_client_requests",
		Values: "NUMBER [zone NAME]",
		Read:   readClientRequests,
		Help:   "Replaces [the proxy's](#proxy) limit for this site. Sites with the same zone count together",
	},
	{
		Name:   "access_log",
		Values: "off",
		Read:   readUnlogged,
		Help:   "Leaves this site's requests out of [the proxy's](#proxy) log, as for a site that only health checks use",
	},
	{
		Name:    "certificate",
		Values:  "auto|FILE [KEY_FILE]",
		Repeats: true,
		Read:    readCertificate,
		Help:    "A certificate in PEM files, or one that is ordered by ACME for the site's exact names",
	},
})

func readClientRequests(b *block, l *line) (err error) {
	words := l.Statement().Values()
	if len(words) == 3 && words[1] == "zone" {
		b.site.ClientZone = words[2]
	} else if len(words) != 1 {
		return errors.New("expected a number, and optionally zone NAME")
	}

	b.site.MaxClientRequests, err = number(words[0], 1, 1<<30, "a number")
	return err
}

func readUnlogged(b *block, l *line) error {
	if !slices.Equal(l.Statement().Values(), []string{"off"}) {
		return errors.New("expected off: all sites share the log that the block proxy names")
	}

	b.site.Unlogged = true
	return nil
}

func readSite(f *file, l *line) error {
	s := &site{Site: model.Site{At: l.Statement().At}}
	names, err := values(l, 1, many, "host names, or * for all")
	if err != nil {
		return err
	}

	if s.Hosts, err = hostPatterns(names); err != nil {
		return err
	}

	if !l.Statement().HasBlock {
		return errNoBlock
	}

	warnOfHosts(l, names)

	b := &block{file: f, site: s}
	if !keyword.ReadBlock(l, siteTable, b) {
		return nil
	}

	if s.TCP {
		f.checkTCP(l, &s.Site)
	}

	s.Guards = b.Guards
	s.Default = b.Actions

	for _, inner := range b.blocks {
		s.Rules = inner.appendRules(s.Rules, model.Rule{})
	}

	f.checkTemplates(&s.Site, l.Statement().Block)

	for _, i := range s.undecided {
		s.Listen[i].TLS = tlsByDefault(&s.Site, s.Listen[i].Address)
	}

	if len(s.Listen) == 0 {
		s.Listen = defaultListeners(&s.Site)
	}

	f.Sites = append(f.Sites, s.Site)
	return nil
}

func tlsByDefault(s *model.Site, address string) bool {
	return len(s.Certificates) > 0 && strings.HasSuffix(address, ":443")
}

// hostPatterns returns names and patterns as a Host header has them: in lower case and ASCII, without a final dot.
func hostPatterns(words []string) (patterns []string, err error) {
	for _, word := range words {
		if !utf8.ValidString(word) {
			return nil, fmt.Errorf("%q: it is not UTF-8: save the file as UTF-8", word)
		}

		name := strings.TrimSuffix(route.ASCIIHost(word), ".")
		if a, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil {
			patterns = append(patterns, a.String())
			continue
		}

		_, bad := glob.Parse(name)
		if bad != nil ||
			name == "" ||
			name[0] == '.' ||
			strings.Trim(name, `abcdefghijklmnopqrstuvwxyz0123456789-_.*?[]!^\`) != "" {
			return nil, fmt.Errorf("%q: expected a host name or a pattern such as *.example.com, without scheme or port", word)
		}

		patterns = append(patterns, name)
	}

	return patterns, nil
}

func readListen(b *block, l *line) error {
	const usage = "[HOST:]PORT or unix:PATH, then optionally tls or plain, then accept_proxy NETWORK..."
	words, err := values(l, 1, many, usage)
	if err != nil {
		return err
	}

	var listener model.Listener
	if listener.Address, err = siteAddress(words[0]); err != nil {
		return err
	}

	s := b.site
	rest := words[1:]

	if slices.ContainsFunc(s.Listen, func(other model.Listener) bool { return other.Address == listener.Address }) {
		return errors.New("the site already has this address")
	}

	decided := len(rest) > 0 && (rest[0] == "tls" || rest[0] == "plain")
	if decided {
		listener.TLS = rest[0] == "tls"
		rest = rest[1:]
	}

	if len(rest) > 0 && rest[0] != "accept_proxy" {
		return fmt.Errorf("%q: expected %s", rest[0], usage)
	} else if len(rest) > 0 {
		listener.AcceptProxy, err = networks(rest[1:])
	}

	if !decided {
		s.undecided = append(s.undecided, len(s.Listen))
	}

	s.Listen = append(s.Listen, listener)
	return err
}

func readCertificate(b *block, l *line) error {
	words, err := values(l, 1, 2, "auto, or the files of the certificate and its key")
	if err != nil {
		return err
	}

	c := model.Certificate{Auto: slices.Equal(words, []string{"auto"})}
	if !c.Auto {
		c.File, err = absolutePath(words[0])
	} else if !slices.ContainsFunc(b.site.Hosts, func(name string) bool { return !isPattern(name) }) {
		err = errors.New("auto needs a site with an exact name: give a pattern's certificate as a file")
	} else if i := slices.IndexFunc(b.site.Hosts, isPattern); i >= 0 {
		l.Warn("auto does not cover %s: give its certificate as a file", b.site.Hosts[i])
	}

	if err == nil && len(words) == 2 {
		c.KeyFile, err = absolutePath(words[1])
	}

	b.site.Certificates = append(b.site.Certificates, c)
	return err
}

func isPattern(text string) bool { return strings.ContainsAny(text, `*?[\`) }
