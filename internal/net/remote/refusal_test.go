package remote

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/drover-lvs/drover/test/must"
)

func newKey(t *testing.T) Key {
	key, _, err := EnsureKey(filepath.Join(t.TempDir(), "key"))
	must.NoError(t, err)
	return key
}

func TestOpenNamesTheCause(t *testing.T) {
	host := newKey(t)
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.NoError(t, err)

	otherType, err := ssh.NewSignerFromKey(private)
	must.NoError(t, err)

	sshd := func(hostKey ssh.Signer) func(net.Conn) {
		config := &ssh.ServerConfig{PublicKeyCallback: func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) {
			return nil, errors.New("unknown key")
		}}
		config.AddHostKey(hostKey)
		return func(c net.Conn) { _, _, _, _ = ssh.NewServerConn(c, config) }
	}

	for name, c := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"our key is unknown":         {sshd(host.signer), ErrDenied.Error()},
		"another host key":           {sshd(newKey(t).signer), ErrHostKey.Error()},
		"a host key of another type": {sshd(otherType), ErrHostKey.Error()},
		"a penalty":                  {func(c net.Conn) { _, _ = io.WriteString(c, "Not allowed at this time\r\n") }, ErrDropped.Error()},
		"a silent drop":              {func(net.Conn) {}, ErrDropped.Error()},
		"a web server": {func(c net.Conn) {
			_, _ = c.Read(make([]byte, 256))
			_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n")
		}, `answers "HTTP/1.1 400 Bad Request": expected an SSH server`},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			must.NoError(t, err)
			defer l.Close()

			go func() {
				if conn, err := l.Accept(); err == nil {
					c.serve(conn)
					conn.Close()
				}
			}()

			to, err := ParseAddress(l.Addr().String())
			must.NoError(t, err)

			_, err = new(Dialer).Open(t.Context(), to, host, []PublicKey{host.Public()})
			if !strings.HasSuffix(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
		})
	}
}
