package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// A server has the options of a server line. The options in transport belong to Drover's pool.
type server struct {
	model.Server
	transport
	probing
	reuse            model.Reuse
	cookie, disabled bool
}

type transport struct {
	tls       bool
	protocol  model.Protocol
	verify    model.ServerTLS
	sendProxy int
}

// The options of a server that make no difference to it or to clients, without a value and with one.
const (
	invisibleFlags   = "tfo no-sslv3 no-tlsv10 no-tlsv11"
	invisibleOptions = "id init-addr"
)

// serverAddress and serverOptions return the parts of a server line. A server-template has a count before them.
func (l *line) serverAddress() string { return l.word(2 + strings.Count(l.word(0), "-")) }

func (l *line) serverOptions() []string {
	return l.words[min(3+strings.Count(l.word(0), "-"), len(l.words)):]
}

// splitAddress parses the address of a bind or server line, in which HAProxy expands variables. The
// host of a Unix socket is its path.
func (im *importer) splitAddress(text string) (string, uint16, error) {
	text, err := im.env.expand(text)
	if err != nil {
		return "", 0, err
	}

	if path := strings.TrimPrefix(text, "unix@"); filepath.IsAbs(path) {
		return filepath.Clean(path), 0, nil
	}

	return convert.SplitAddress(strings.TrimPrefix(strings.TrimPrefix(text, "ipv4@"), "ipv6@"))
}

func (im *importer) locate(l *line, clientPort uint16) (model.Server, error) {
	host, port, err := im.splitAddress(l.serverAddress())
	addr, notAnAddress := netip.ParseAddr(host)
	err = cmp.Or(l.err, err)
	switch {
	case err != nil:
	case filepath.IsAbs(host):
		s := proxyconf.NewServer("", 0)
		s.Socket = filepath.Join(im.chroot, host)
		return s, nil
	case host == "" || host == "*" || addr.IsUnspecified():
		l.Note("Drover connects to 127.0.0.1, not to the address that the client connected to")
		host = "127.0.0.1"
		if port == 0 {
			err = errors.New("expected the server's address or port")
		}
	case port == 0 && clientPort == 0:
		err = errors.New("a client of a Unix socket has no port: give the server one")
	case host[0] == '_':
		err = errors.New("for SRV records, write a discover block")
	case l.is("server-template") && notAnAddress != nil:
		l.Note("each address of the name is a server, however many it has")
	}

	return proxyconf.NewServer(strings.ToLower(host), cmp.Or(port, clientPort)), err
}

func (im *importer) readServer(l *line, options []string, clientPort uint16) (_ *server, err error) {
	s := &server{probing: probing{inter: 2 * time.Second, fall: 3, rise: 2, errorLimit: 10}}
	s.Server, err = im.locate(l, clientPort)
	s.verify.Insecure = im.noVerify

	for i := 0; i < len(options) && err == nil; i++ {
		if !s.setFlag(l, options[i]) {
			err = im.setServer(l, s, options[i], at(options, i+1))
			i++
			if err == nil && i == len(options) {
				err = fmt.Errorf("expected a value after %s", options[i-1])
			}
		}
	}

	if s.disabled {
		s.Weight = 0
	}

	switch {
	case !s.tls:
		s.verify = model.ServerTLS{}
	case s.verify.Insecure:
		s.verify.CAFile = ""
	case s.verify.Name == "":
		s.verify.Name = model.AnyName
	}

	return s, err
}

// setFlag applies an option without a value, and reports whether it is one.
func (s *server) setFlag(l *line, option string) bool {
	switch name, off := strings.CutPrefix(option, "no-"); name {
	case "check":
		s.check = !off
	case "backup":
		s.Backup = !off
	case "ssl":
		s.tls = !off
	case "send-proxy", "send-proxy-v2":
		s.sendProxy = 1 + strings.Count(name, "v2")
		if off {
			s.sendProxy = 0
		}
	case "check-ssl":
		s.checkTLS = new(!off)
	case "check-send-proxy":
		s.checkProxy = true
	case "disabled", "enabled":
		s.disabled = name == "disabled"
	case "tls-tickets", "ssl-reuse", "force-tlsv12":
		l.Note(ownTLS)
	default:
		return has(invisibleFlags, option)
	}

	return true
}

func (im *importer) setServer(l *line, s *server, option, value string) (err error) {
	switch option {
	case "weight":
		s.Weight, err = number(value, 0, 256)
	case "maxconn":
		s.MaxConn, err = number(value, 0, 1_000_000)
	case "slowstart":
		s.SlowStart, err = duration(value)
	case "cookie":
		s.cookie = true
	case "pool-max-conn":
		s.reuse.MaxIdle, err = number(value, -1, 1<<30)
		s.reuse.MaxIdle = min(max(s.reuse.MaxIdle, 0), 1<<16)
		if value == "0" {
			s.reuse = model.Reuse{Off: true}
		}
	case "pool-purge-delay":
		s.reuse.IdleTimeout, err = duration(value)
	case "max-reuse":
		s.reuse.MaxRequests, err = number(value, -1, 1<<30)
		s.reuse.MaxRequests++
	case "minconn", "maxqueue", "pool-low-conn":
		l.Note("Drover gives each server its whole maxconn, and the pool one queue")
	case "resolvers", "resolve-prefer", "resolve-opts":
		l.Note("Drover asks the system's resolver every 5 seconds, and uses all addresses")
	case "proto", "alpn":
		s.protocol = map[string]model.Protocol{"h2": model.HTTP2, "fcgi": model.FCGI}[value]
		if strings.HasPrefix(value, "h2,") {
			l.Note("Drover offers only HTTP/1.1")
		}
	case "verify", "ca-file", "verifyhost", "sni":
		return im.setVerification(&s.verify, option, value)
	case "ciphers", "ciphersuites", "ssl-min-ver":
		l.Note(ownTLS)
		if value == "TLSv1.3" {
			return errors.New("the proxy always accepts TLS 1.2")
		}
	default:
		return s.setProbing(l, option, value)
	}

	return err
}

func (im *importer) setVerification(t *model.ServerTLS, option, value string) error {
	switch option {
	case "verify":
		t.Insecure = value == "none"
		if !has("none required", value) {
			return errors.New("expected verify none or required")
		}
	case "ca-file":
		t.CAFile = ""
		if value != "@system-ca" {
			t.CAFile = im.path(im.caBase, value)
		}
	case "verifyhost":
		t.Name = value
	default:
		name, ok := strings.CutPrefix(strings.TrimSuffix(value, ")"), "str(")
		t.Name = name
		if !ok {
			return errors.New("expected sni str(NAME)")
		}
	}

	return nil
}
