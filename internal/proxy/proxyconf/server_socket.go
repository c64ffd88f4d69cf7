package proxyconf

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// maxServerSocket is the longest path that fits sun_path, in bytes.
const maxServerSocket = 107

// isSocket reports whether a server's first word is meant as a Unix socket. "unix:80" is a port of the host "unix".
func isSocket(word string) bool {
	path, ok := strings.CutPrefix(word, model.UnixPrefix)
	return ok && strings.Trim(path, "0123456789") != "" || strings.HasPrefix(word, "/")
}

// socketServer parses unix:PATH.
func socketServer(l *line) (model.Server, error) {
	s := NewServer("", 0)
	words := l.Statement().Values()
	path, ok := strings.CutPrefix(words[0], model.UnixPrefix)
	path, err := absolutePath(path)
	if !ok ||
		err != nil ||
		len(words) > 1 ||
		len(path) > maxServerSocket ||
		strings.ContainsFunc(path, unicode.IsControl) {
		return s, fmt.Errorf("%q: expected unix:/PATH, with at most %d bytes and no port", words[0], maxServerSocket)
	}

	s.At = l.Statement().At
	s.Socket = path
	return s, nil
}

// aimCheck points a check at its server's socket, if there is one, and refuses a check that could never pass.
func aimCheck(c *checker.Check, s *model.Server, protocol model.Protocol) error {
	if protocol == model.FCGI && c.HTTP != nil && c.Addr == checkAddress(s) {
		return errors.New("the server speaks FastCGI: expected TCP_CHECK, or the connect_port of a web server")
	}
	return pointAtSocket(c, s.Socket)
}

func pointAtSocket(c *checker.Check, socket string) error {
	switch {
	case socket == "" || c.Kind == checker.KindMisc:
	case c.Addr.Addr().IsValid() && (c.Addr.Port() != 0 || c.Kind == checker.KindPing):
	case c.Endpoint == checker.Endpoint{} && (c.Kind == checker.KindTCP || c.HTTP != nil):
		c.Socket = socket
	default:
		return errors.New("expected connect_ip and connect_port: only a TCP_CHECK, HTTP_GET or SSL_GET without addresses goes to the Unix socket")
	}

	return nil
}
