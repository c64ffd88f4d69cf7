package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// bind adds the listeners of a bind line. It adds none if an option is refused, because that may be a guard.
func (s scope) bind(l *line) error {
	listener, certificates, err := s.bindOptions(l)
	if err = cmp.Or(l.err, err); err != nil {
		return err
	}

	for _, c := range certificates {
		if !slices.Contains(s.site.Certificates, c) {
			s.site.Certificates = append(s.site.Certificates, c)
		}
	}

	for _, address := range expandPorts(l.word(1)) {
		if listener.Address, err = s.listenAddress(l, address); err != nil {
			return err
		}

		same := func(have model.Listener) bool { return have.Address == listener.Address }
		if slices.ContainsFunc(s.site.Listen, same) {
			continue
		}
		listensThere := func(site model.Site) bool { return slices.ContainsFunc(site.Listen, same) }
		if slices.ContainsFunc(s.Config.Sites, listensThere) {
			return errors.New("another frontend has this address")
		}

		if err := s.Claim(listener); err != nil {
			return err
		}

		s.site.Listen = append(s.site.Listen, listener)
	}

	return nil
}

const maxPorts = 100 // in one range

var portRange = lazy.Compile(`^(.*:)(\d+-\d+)$`)

// expandPorts returns the addresses of a bind line, with one for each port of a range.
func expandPorts(list string) (addresses []string) {
	for address := range strings.SplitSeq(list, ",") {
		m := portRange.FindStringSubmatch(address)
		r, err := numberRanges([]string{at(m, 2)}, "-")
		if err != nil || r[0].To-r[0].From >= maxPorts {
			addresses = append(addresses, address)
			continue
		}

		for port := r[0].From; port <= r[0].To; port++ {
			addresses = append(addresses, fmt.Sprint(m[1], port))
		}
	}

	return addresses
}

func (s scope) listenAddress(l *line, text string) (string, error) {
	host, port, err := s.splitAddress(text)
	switch {
	case filepath.IsAbs(host) && !admitsEveryone(l.after("mode", "")):
		return "", errors.New("every user may connect to the proxy's sockets: restrict the folder, and write mode 666")
	case filepath.IsAbs(host):
		return model.UnixPrefix + host, nil
	case err != nil || port == 0:
		return "", cmp.Or(err, fmt.Errorf("%q: expected [HOST]:PORT", text))
	}

	address, err := convert.ListenAddress(host, port)
	both := fmt.Sprint(":", port)
	if host == "::" || strings.HasPrefix(address, "0.0.0.0:") && s.bindsPort(both, "::", "[::]") {
		if slices.Contains(l.words, "v6only") && !s.bindsPort(both, "", "*", "0.0.0.0") {
			return both, s.keepToIPv6(l, both)
		}
		return both, nil
	}

	return address, err
}

// admitsEveryone reports whether a socket's mode lets other users connect. Without a mode, the usual umask keeps them out.
func admitsEveryone(mode string) bool {
	return strings.HasSuffix(mode, "6") || strings.HasSuffix(mode, "7")
}

// keepToIPv6 gives the frontend a rule against IPv4 on an address. A PROXY header would replace the address that the rule tests.
func (s scope) keepToIPv6(l *line, address string) error {
	if !s.http || slices.Contains(l.words, "accept-proxy") || s.expectedProxies() != nil {
		return convert.ErrOneFamily
	}

	s.familyRules = append(s.familyRules, l.KeepTo(convert.IPv6, address))
	return nil
}

// bindsPort reports whether the frontend binds a port, given as ":80", on one of these hosts.
func (s scope) bindsPort(port string, hosts ...string) bool {
	return slices.ContainsFunc(s.binds, func(l *line) bool {
		return slices.ContainsFunc(hosts, func(host string) bool {
			return slices.Contains(strings.Split(l.word(1), ","), host+port)
		})
	})
}

func (s scope) bindOptions(l *line) (listener model.Listener, certificates []model.Certificate, err error) {
	listener.AcceptProxy = s.expectedProxies()
	for i := 2; i < len(l.words) && err == nil; i++ {
		switch option := l.word(i); {
		case option == "ssl":
			listener.TLS = true
		case option == "accept-proxy":
			listener.AcceptProxy = convert.Everyone
		case option == "crt" || option == "crt-list":
			i++
			var more []model.Certificate
			more, err = s.certificates(s.path(s.crtBase, l.word(i)), option == "crt-list")
			certificates = append(certificates, more...)
		case option == "transparent":
			l.Note("for an address that the machine lacks, set the sysctl ip_nonlocal_bind")
		case has("no-tls-tickets prefer-client-ciphers force-tlsv12 no-tlsv13 allow-0rtt", option):
			l.Note(ownTLS)
		case has("v4v6 v6only tfo defer-accept no-sslv3 no-tlsv10 no-tlsv11", option):
		default:
			i++
			err = s.bindValue(l, option, l.word(i))
		}
	}

	if listener.TLS && (s.tlsGuard != nil || onlyTLS13(l.words)) {
		err = errors.New("the proxy always accepts TLS 1.2")
	} else if listener.TLS && certificates == nil {
		err = cmp.Or(err, errors.New("expected crt after ssl"))
	} else if !listener.TLS {
		certificates = nil
	}

	return listener, certificates, err
}

// bindValue checks an option of a bind line that has a value, and no translation.
func (s scope) bindValue(l *line, option, value string) error {
	switch {
	case has("alpn npn", option) && !s.http:
		l.Note("in mode tcp, Drover offers no protocol")
	case has("alpn npn proto", option) && s.http:
		if value != "h2,http/1.1" {
			l.Note("Drover offers both HTTP/2 and HTTP/1.1")
		}
	case has("ciphers ciphersuites curves ecdhe ssl-min-ver ssl-max-ver", option):
		l.Note(ownTLS)
	case option == "maxconn":
		l.Note("Drover has one limit for all sites: max_connections")
	case option == "verify" && value == "none": // any other value refuses the line, so ca-file verifies nothing
	case !has("name id backlog process thread shards nice ca-file mode user group uid gid", option):
		return fmt.Errorf("the proxy has nothing like %q", option)
	}

	return nil
}

// certificates returns the certificates of a file, a folder or a list.
func (im *importer) certificates(name string, isList bool) (list []model.Certificate, err error) {
	files := []string{name}
	info, _ := os.Stat(name)
	if isList {
		files, err = readList(name)
	} else if info != nil && info.IsDir() {
		files, _ = filepath.Glob(filepath.Join(name, "[^.]*"))
	} else if info == nil && filepath.Ext(name) == "" {
		return nil, fmt.Errorf("%s may be a folder of certificates, but can't be read", name)
	}

	for _, file := range files {
		if isList && file[0] == '#' {
			continue
		} else if isList && strings.Contains(file, "[") {
			return nil, fmt.Errorf("%s has options for a certificate", name)
		} else if isList {
			file = im.path(im.crtBase, strings.Fields(file)[0])
		}

		c := model.Certificate{File: file}
		if _, err := os.Stat(file + ".key"); err == nil {
			c.KeyFile = file + ".key"
		}

		if !has(".key .ocsp .issuer .sctl", filepath.Ext(file)) {
			list = append(list, c)
		}
	}

	return list, err
}
