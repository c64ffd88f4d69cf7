package haproxy

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

// An importer holds what the sections of a file share.
type importer struct {
	*convert.Result
	env      *environment
	folder   string // that relative paths start from
	crtBase  string
	caBase   string
	chroot   string
	tlsGuard *line // a refused global line that restricts TLS
	noVerify bool  // ssl-server-verify none
	backends map[string]*proxy
	sections map[string]*section // by kind and name, such as "userlist staff"
	served   []*proxy            // the frontends that have become sites
	setters  map[string]int      // how many rules set each variable
	trusts   []trust
}

// Import translates the text of a haproxy.cfg. lookupEnv supplies its variables. It returns an error for a file that
// HAProxy refuses.
func Import(file, text string, lookupEnv func(string) (string, bool)) (*convert.Result, error) {
	im := &importer{
		Result:   convert.NewResult(),
		env:      &environment{lookupEnv, map[string]*string{}},
		backends: map[string]*proxy{},
		sections: map[string]*section{},
	}

	im.folder, _ = filepath.Abs(filepath.Dir(file)) // without it, relative paths are refused

	sections, err := parse(&im.Report, file, text, im.env)
	if err != nil {
		return nil, err
	}

	var proxies []*proxy
	im.setters = countSetters(sections)

	for _, s := range sections {
		im.sections[s.kind()+" "+s.name()] = s
		if s.kind() == "global" {
			im.global(s)
		}
	}

	for _, s := range sections {
		switch s.kind() {
		case "global":
		case "defaults":
			s.head.Translate()
		case "frontend", "backend", "listen":
			p := im.readProxy(s)
			proxies = append(proxies, p)
			if s.kind() != "frontend" {
				im.backends[s.name()] = p
			}
		default:
			s.ignoreRest("the section counts only where it is used")
		}
	}

	for _, p := range proxies {
		if p.kind() != "backend" {
			im.addSites(p)
		}
	}

	im.limitClients()
	im.trustProxies()

	for _, p := range proxies {
		im.refuseUnreadable(p)
	}

	for _, s := range sections {
		s.ignoreRest("no request gets this far")
	}

	return im.Result, nil
}

// find returns the section with this name and one of these kinds, or nil.
func (im *importer) find(kinds, name string) *section {
	for kind := range strings.FieldsSeq(kinds) {
		if s := im.sections[kind+" "+name]; s != nil {
			return s
		}
	}
	return nil
}

// ignoreRest marks the lines of a section that have no outcome as ignored, and refuses the unknown ones.
func (s *section) ignoreRest(reason string) {
	s.head.Ignore(reason)

	for _, l := range s.lines {
		l.Ignore(reason)
		if l.unknown {
			l.Refuse("%v", errUnknown)
		}
	}
}

var errUnknown = errors.New("the proxy has nothing like it")

// has reports whether a list has a word. An entry that ends in * stands for all words that begin with it.
func has(list, word string) bool {
	for entry := range strings.FieldsSeq(list) {
		start, open := strings.CutSuffix(entry, "*")
		if entry == word || open && strings.HasPrefix(word, start) {
			return true
		}
	}

	return false
}

func (im *importer) global(s *section) {
	s.head.Translate()

	for _, l := range s.lines {
		err := l.err
		size, _ := number(l.word(1), 1, 1<<30)

		if l.word(0) == "chroot" {
			im.chroot = l.word(1)
		}

		switch word := l.word(0); {
		case word == "tune.bufsize" && im.AllowHeader(int64(size)):
		case word == "ssl-default-bind-options" && onlyTLS13(l.words):
			l.Close("Drover always accepts TLS 1.2")
			im.tlsGuard = l
		case l.needsNoTranslation():
			continue
		case err != nil, has("setenv presetenv unsetenv resetenv external-check", word):
		case word == "maxconn":
			im.Config.MaxConnections, err = number(l.word(1), 0, maxConnections)
		case word == "crt-base":
			im.crtBase = l.word(1)
		case word == "ca-base":
			im.caBase = l.word(1)
		case word == "ssl-server-verify":
			im.noVerify = l.word(1) == "none"
		default:
			err = errUnknown
		}

		l.Translate()
		if err != nil {
			l.Refuse("%v", err)
		}
	}
}

func onlyTLS13(words []string) bool {
	if slices.Contains(words, "force-tlsv13") || slices.Contains(words, "no-tlsv12") {
		return true
	}

	i := slices.Index(words, "ssl-min-ver")
	return i >= 0 && at(words, i+1) == "TLSv1.3"
}

// path returns a file name as an absolute path.
func (im *importer) path(base, name string) string {
	if !filepath.IsAbs(name) {
		name = filepath.Join(base, name)
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(im.folder, name)
	}

	return name
}
