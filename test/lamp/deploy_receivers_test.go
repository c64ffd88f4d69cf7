//go:build lamp

package lamp

import (
	"crypto/tls"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/must"
)

const ownerAddress = "203.0.113.10"

// An inbox has what a mail relay and a web hook on the owner's machine have accepted.
type inbox struct {
	mu       sync.Mutex // protects the other fields
	messages []string
	taken    int // how many of the messages takeIncidents has read
}

func (in *inbox) add(kind string, text []byte) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.messages = append(in.messages, kind+" "+string(text))
}

func (in *inbox) text() string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return strings.Join(in.messages, "\n")
}

func listenAtOwner(t *testing.T, s lamp.Site, port string) (l net.Listener) {
	must.NoError(t, s.Do(lab.Client, func() (err error) {
		l, err = net.Listen("tcp", ownerAddress+":"+port)
		return err
	}))
	t.Cleanup(func() { l.Close() })

	return l
}

// startReceivers serves the web hook /hook on port 80.
func startReceivers(t *testing.T, s lamp.Site) *inbox {
	in := new(inbox)
	l := listenAtOwner(t, s, "80")
	go func() { _ = http.Serve(l, in) }()
	return in
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/hook" {
		in.add("hook", body)
	} else {
		http.NotFound(w, r)
	}
}

// trustName makes the servers resolve names below example.org to an address, and trust a certificate for those. It
// returns that with its key, in PEM.
func trustName(t *testing.T, s lamp.Site, address, names string) string {
	pem := run(t, s, "rs1", "openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=test -addext 'subjectAltName=DNS:*.example.org' -keyout - 2>/dev/null")
	for _, node := range s.Config.LAMP.ServerNodes() {
		run(t, s, node, "echo "+address+" "+names+" >>/etc/hosts\necho "+shell.Quote(pem)+
			" | openssl x509 >/usr/local/share/ca-certificates/test.crt\nupdate-ca-certificates")
	}
	return pem
}

// serveTLS adds https://chat.example.org/hook, and the relay smtp.example.org, which demands STARTTLS and this login.
func (in *inbox) serveTLS(t *testing.T, s lamp.Site, user, password string) {
	pem := []byte(trustName(t, s, ownerAddress, "smtp.example.org chat.example.org"))
	certificate, err := tls.X509KeyPair(pem, pem)
	must.NoError(t, err)

	config := &tls.Config{Certificates: []tls.Certificate{certificate}}
	web := listenAtOwner(t, s, "443")
	mail := listenAtOwner(t, s, "587")

	go func() { _ = http.Serve(tls.NewListener(web, config), in) }()
	go func() {
		for c, err := mail.Accept(); err == nil; c, err = mail.Accept() {
			go in.takeMail(c, config, base64.StdEncoding.EncodeToString([]byte("\x00"+user+"\x00"+password)))
		}
	}()
}

func (in *inbox) takeMail(c net.Conn, config *tls.Config, login string) {
	defer c.Close()

	text := textproto.NewConn(c)
	offer := "STARTTLS"
	known := false
	say := func(line string) { _ = text.PrintfLine("%s", line) }
	say("220 relay")

	for line, err := text.ReadLine(); err == nil; line, err = text.ReadLine() {
		switch {
		case strings.HasPrefix(line, "EHLO"):
			say("250-relay\r\n250 " + offer)
		case line == "STARTTLS":
			say("220 go on")
			text = textproto.NewConn(tls.Server(c, config))
			offer = "AUTH PLAIN"
		case line == offer+" "+login:
			known = true
			say("235 welcome")
		case line == "QUIT":
			say("221 bye")
			return
		case !known:
			say("530 log in first")
		case line == "DATA":
			say("354 go on")
			body, _ := text.ReadDotBytes()
			in.add("mail", body)
			fallthrough
		default:
			say("250 ok")
		}
	}
}
