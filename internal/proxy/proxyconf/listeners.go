package proxyconf

import (
	"fmt"
	"net"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// maxSocketPath is the room in a sockaddr_un, in bytes.
const maxSocketPath = 107

// siteAddress parses [HOST:]PORT or unix:PATH.
func siteAddress(word string) (string, error) {
	path, ok := strings.CutPrefix(word, "unix:")
	if !ok || path != "" && strings.Trim(path, "0123456789") == "" { // a port of the host "unix"
		return listenAddress(word)
	}

	path = filepath.Clean(path)
	if !filepath.IsAbs(path) || path == "/" || len(path) > maxSocketPath || strings.Contains(path, "\x00") {
		return "", fmt.Errorf("%q: expected unix: and a file name that begins with /, of at most %d bytes",
			word, maxSocketPath)
	}

	return "unix:" + path, nil
}

// An addressUse is what the sites have said of one address.
type addressUse struct {
	model.Listener
	at          syntax.Position // of the first site
	certificate bool
	tcp         bool // a site has mode tcp
	https, http bool // a site without it has tls, or has none
}

// add enters a site. It returns an error if that disagrees with the earlier ones. The name in a
// ClientHello tells a TCP site's connections from the others, so each TCP site decides for itself
// whether TLS ends here.
func (u *addressUse) add(s *model.Site, l model.Listener) error {
	u.TLS = u.TLS || l.TLS
	u.certificate = u.certificate || len(s.Certificates) > 0
	u.tcp = u.tcp || s.TCP
	u.https = u.https || !s.TCP && l.TLS
	u.http = u.http || !s.TCP && !l.TLS
	switch first := route.Place(u.at, s.At); {
	case u.http && u.https || !slices.Equal(u.AcceptProxy, l.AcceptProxy):
		return fmt.Errorf("tls and accept_proxy must be as in the site at %s", first)
	case u.http && u.tcp:
		return fmt.Errorf("the site at %s has it too, and mode tcp can't share an address with HTTP, only with HTTPS", first)
	}

	return nil
}

// checkListeners checks that the sites agree on each address, and that all addresses can be bound together.
func (f *file) checkListeners() {
	var all []*addressUse
	byAddress := map[string]*addressUse{}
	for i := range f.Sites {
		s := &f.Sites[i]
		for _, l := range s.Listen {
			if byAddress[l.Address] == nil {
				first := &addressUse{Listener: l, at: s.At}
				byAddress[l.Address] = first
				all = append(all, first)
			}

			u := *byAddress[l.Address] // a copy, so that one site's mistake is not blamed on the next ones too
			if err := u.add(s, l); err != nil {
				f.errorf(s.At, "site", "listen %s: %v", l.Address, err)
			} else {
				*byAddress[l.Address] = u
			}
		}
	}

	for _, u := range all {
		if u.TLS && !u.certificate {
			f.errorf(u.at, "site", "listen %s has tls, but none of its sites has a certificate", u.Address)
		}

		host, port, _ := net.SplitHostPort(u.Address)
		if wide := byAddress[":"+port]; wide != nil && host != "" && port != "0" {
			f.errorf(u.at, "site", "listen %s: the site at %s has this port on all addresses: write both alike",
				u.Address, route.Place(wide.at, u.at))
		}
	}
}

func (p *printer) listeners(s *model.Site) {
	p.lineIf(s.TCP, "mode", "tcp")

	if s.TCP || !reflect.DeepEqual(s.Listen, defaultListeners(s)) {
		for _, l := range s.Listen {
			words := appendIf([]string{strings.TrimPrefix(l.Address, ":")}, l.TLS, "tls")
			words = appendIf(words, !l.TLS && tlsByDefault(s, l.Address), "plain")
			words = appendIf(words, len(l.AcceptProxy) > 0, "accept_proxy")
			p.line("listen", append(words, networkWords(l.AcceptProxy)...)...)
		}
	}
}
