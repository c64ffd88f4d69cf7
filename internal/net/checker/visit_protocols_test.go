package checker

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// visitTCP runs a visit, and leaves out the count of bytes.
func visitTCP(t *testing.T, v Visit, server net.Listener) Progress {
	t.Helper()

	v.Timeout = LongestVisitTimeout
	must.NoError(t, v.Compile())
	conn := must.Get(net.Dial("tcp", server.Addr().String()))
	defer conn.Close()

	p := v.Run(t.Context(), conn)
	p.Bytes = 0
	return p
}

// nameServer answers a query for the MX of example.com, and refuses all others.
func nameServer(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil {
		return nil
	}

	m.Response = true
	if q := m.Questions[0]; q.Name.String() != "example.com." || q.Type != dnsmessage.TypeMX {
		m.RCode = dnsmessage.RCodeRefused
	}

	return must.Get(m.Pack())
}

func TestVisitsOverTCP(t *testing.T) {
	t.Parallel()

	dns := serveTCP(t, func(c net.Conn) {
		query := make([]byte, maxDatagram)
		n, _ := dnsStream{c}.Read(query)
		_, _ = dnsStream{c}.Write(nameServer(query[:n]))
	})
	mail := serveTCP(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "220 hello\r\n")
		if line, _ := readLine(limitReader(c)); line == "HELO lvs.example" {
			_, _ = io.WriteString(c, "250 hi\r\n221 bye\r\n")
			silent(c)
		}
	})
	leavesAtQuit := serveTCP(t, func(c net.Conn) {
		commands := limitReader(c)
		for _, reply := range []string{"220 hello\r\n", "250 hi\r\n"} {
			_, _ = io.WriteString(c, reply)
			_, _ = readLine(commands)
		}
	})
	says := func(text string) net.Listener { return serveLines(t, text) }
	hangsUp := serveTCP(t, func(net.Conn) {})
	const web, greeting = "HTTP/1.0 400 Bad Request\r\n\r\n", "\x01\x00\x00\x00\x0a"
	onlyGreets := serveTCP(t, func(c net.Conn) { _, _ = io.WriteString(c, greeting) })

	for name, row := range map[string]struct {
		Visit
		server net.Listener
		want   Progress
	}{
		"DNS":               {Visit{URL: "dns://example.com", Type: "MX"}, dns, Progress{Stage: Passed}},
		"DNS refuses":       {Visit{URL: "dns://example.com"}, dns, Progress{Stage: WrongStatus, Status: 5}},
		"SMTP":              {Visit{URL: "smtp://a", HELO: "lvs.example"}, mail, Progress{Stage: Passed}},
		"SMTP hangs up":     {Visit{URL: "smtp://a", HELO: "other"}, mail, Progress{Stage: Closed}},
		"SMTP ignores QUIT": {Visit{URL: "smtp://a"}, leavesAtQuit, Progress{Stage: Passed}},
		"SMTP is busy":      {Visit{URL: "smtp://a"}, says("421 later\r\n"), Progress{Stage: WrongStatus, Status: 421}},
		"not SMTP":          {Visit{URL: "smtp://a"}, says(web), Progress{Stage: Garbled}},
		"access is denied":  {Visit{URL: "mysql://a"}, says(greeting + "\x03\x00\x00\x02\xff\x15\x04"), Progress{Stage: Passed}},
		"MySQL is full":     {Visit{URL: "mysql://a"}, says(greeting + "\x03\x00\x00\x02\xff\x10\x04"), Progress{Stage: WrongStatus, Status: 1040}},
		"MySQL shuts down":  {Visit{URL: "mysql://a"}, says(greeting + "\x03\x00\x00\x02\xff\x1d\x04"), Progress{Stage: WrongStatus, Status: 1053}},
		"MySQL is offline":  {Visit{URL: "mysql://a"}, says(greeting + "\x03\x00\x00\x02\xff\xd8\x0b"), Progress{Stage: WrongStatus, Status: 3032}},
		"MySQL only greets": {Visit{URL: "mysql://a"}, onlyGreets, Progress{Stage: Closed}},
		"a foreign host":    {Visit{URL: "mysql://a"}, says("\x03\x00\x00\x00\xff\x6a\x04"), Progress{Stage: WrongStatus, Status: 1130}},
		"a bare error":      {Visit{URL: "mysql://a"}, says("\x02\x00\x00\x00\xff\x6a"), Progress{Stage: WrongStatus}},
		"not MySQL":         {Visit{URL: "mysql://a"}, says(web), Progress{Stage: Garbled}},
		"not TLS":           {Visit{URL: "tls://a"}, says(web), Progress{Stage: Garbled, InTLSHandshake: true}},
		"TLS hangs up":      {Visit{URL: "https://a"}, hangsUp, Progress{Stage: Closed, InTLSHandshake: true}},
	} {
		if got := visitTCP(t, row.Visit, row.server); got != row.want {
			t.Errorf("%s: got %+v, want %+v", name, got, row.want)
		}
	}
}

func TestVisitVerifiesCertificates(t *testing.T) {
	t.Parallel()

	serve := func(until time.Time) (server net.Listener, ca string) {
		certificate, key := selfsigned.PEM(&x509.Certificate{DNSNames: []string{"shop.example"}, NotAfter: until})
		config := &tls.Config{Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(certificate, key))}}
		return serveTCP(t, func(c net.Conn) { silent(tls.Server(c, config)) }), (&TLS{CA: append(key, certificate...)}).Authorities()
	}
	good, goodCA := serve(time.Now().Add(time.Hour))
	expired, expiredCA := serve(time.Now().Add(-time.Hour))

	if strings.Contains(goodCA, "KEY") {
		t.Error("the CAs for the senders include a private key")
	}

	for name, row := range map[string]struct {
		Visit
		server net.Listener
		want   Flaw
	}{
		"any passes":   {Visit{URL: "tls://other.example"}, expired, ""},
		"a good one":   {Visit{URL: "tls://shop.example", Verify: true, CA: goodCA}, good, ""},
		"another name": {Visit{URL: "tls://other.example", Verify: true, CA: goodCA}, good, FlawName},
		"expired":      {Visit{URL: "https://shop.example", Verify: true, CA: expiredCA}, expired, FlawTime},
		"another CA":   {Visit{URL: "tls://shop.example", Verify: true, CA: expiredCA}, good, FlawChain},
		"no public CA": {Visit{URL: "tls://shop.example", Verify: true}, good, FlawChain},
	} {
		want := Progress{Stage: Passed}
		if row.want != "" {
			want = Progress{Stage: BadCertificate, InTLSHandshake: true, Flaw: row.want}
		}

		if got := visitTCP(t, row.Visit, row.server); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestHandshakeNeedsNoClientCertificate(t *testing.T) {
	t.Parallel()

	certificate, key := selfsigned.PEM(&x509.Certificate{DNSNames: []string{"shop.example"}, NotAfter: time.Now().Add(time.Hour)})
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		config := &tls.Config{
			Certificates: []tls.Certificate{must.Get(tls.X509KeyPair(certificate, key))},
			ClientAuth:   tls.RequireAnyClientCert,
			MaxVersion:   version,
		}
		server := serveTCP(t, func(c net.Conn) { silent(tls.Server(c, config)) })

		for url, passes := range map[string]bool{"tls://shop.example": true, "tls://other.example": false, "https://shop.example": false} {
			got := visitTCP(t, Visit{URL: url, Verify: true, CA: string(certificate)}, server)
			if (got.Stage == Passed) != passes {
				t.Errorf("%s by %s: got %+v", url, tls.VersionName(version), got)
			}
		}
	}
}

// TestNegativeSerialNumberPasses depends on the godebug line in go.mod.
func TestNegativeSerialNumberPasses(t *testing.T) {
	t.Parallel()

	certificate, key := selfsigned.PEM(&x509.Certificate{SerialNumber: big.NewInt(0x7a7b7c7d)})
	pair := must.Get(tls.X509KeyPair(certificate, key))

	// Go refuses to make such a certificate. The edit spoils its signature, which the visit does not verify.
	der := pair.Certificate[0]
	der[bytes.Index(der, []byte{0x7a, 0x7b, 0x7c, 0x7d})] |= 0x80

	config := &tls.Config{Certificates: []tls.Certificate{pair}}
	server := serveTCP(t, func(c net.Conn) { silent(tls.Server(c, config)) })
	if got := visitTCP(t, Visit{URL: "tls://a"}, server); got.Stage != Passed {
		t.Errorf("got %+v", got)
	}
}

func TestVisitOutwaitsPostscreen(t *testing.T) {
	const greetWait = 6 * time.Second
	if got := NewVisit("smtp://a").Timeout; got <= greetWait {
		t.Errorf("SMTP waits %v", got)
	}
	if got := NewVisit("http://a/").Timeout; got != VisitTimeout {
		t.Errorf("HTTP waits %v", got)
	}
}

func TestVisitsOverUDP(t *testing.T) {
	t.Parallel()

	echo := serveUDP(t, func(b []byte) []byte { return b }).Addr
	dns := serveUDP(t, nameServer).Addr
	ping := func(reply byte) *UDP { return &UDP{Payload: []byte{1, 2}, Reply: []byte{reply}, MaxReply: 2} }

	visit := func(v Visit, to netip.AddrPort) (Progress, error) {
		must.NoError(t, v.Compile())
		socket := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))
		defer socket.Close()

		// A stranger's datagram is no reply.
		must.Get(socket.WriteTo([]byte("x"), socket.LocalAddr()))
		return v.RunUDP(t.Context(), socket, to)
	}

	for name, row := range map[string]struct {
		Visit
		to   netip.AddrPort
		want Progress
	}{
		"any reply":     {Visit{URL: "udp://a:7"}, echo, Progress{Stage: Passed, Bytes: randomPayload}},
		"the right one": {Visit{URL: "udp://a:7", Datagram: ping(1)}, echo, Progress{Stage: Passed, Bytes: 2}},
		"a wrong one":   {Visit{URL: "udp://a:7", Datagram: ping(2)}, echo, Progress{Stage: WrongText, Bytes: 2}},
		"DNS":           {Visit{URL: "dns://example.com", Type: "MX"}, dns, Progress{Stage: Passed, Bytes: 29}},
		"DNS refuses":   {Visit{URL: "dns://."}, dns, Progress{Stage: WrongStatus, Status: 5, Bytes: 17}},
	} {
		row.Timeout = LongestVisitTimeout
		if got, err := visit(row.Visit, row.to); got != row.want || err != nil {
			t.Errorf("%s: got %+v and %v, want %+v", name, got, err, row.want)
		}
	}

	mute := serveUDP(t, func([]byte) []byte { return nil }).Addr
	if _, err := visit(Visit{URL: "udp://a:7", Timeout: time.Millisecond}, mute); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a silent server: %v", err)
	}

	must.Eventually(t, "an echo is no response of DNS", func() bool {
		got, _ := visit(Visit{URL: "dns://.", Timeout: 100 * time.Millisecond}, echo)
		return got.Stage == Garbled
	})
}

func TestVisitRefusesOptions(t *testing.T) {
	certificate, _ := selfsigned.PEM(&x509.Certificate{})
	for want, v := range map[string]Visit{
		"that begins with":     {URL: "ssh://a"},
		"expected a port":      {URL: "udp://a"},
		"without a path":       {URL: "mysql://a/shop"},
		"a name and a type":    {URL: "dns://a..b"},
		"no such type":         {URL: "dns://a", Type: "ANY"},
		"MySQL blocks":         {URL: "mysql://a", Timeout: leastMySQLTimeout - 1},
		"status_code and":      {URL: "tls://a", Status: []StatusRange{{200, 200}}},
		"regex need":           {URL: "smtp://a", Regex: &Regex{Pattern: "a"}},
		"verify_certificate":   {URL: "http://a", Verify: true},
		"in PEM":               {URL: "tls://a", Verify: true, CA: "none"},
		"for public CAs":       {URL: "tls://a", Verify: true, CA: strings.Repeat(string(certificate), 30)},
		"helo_name needs":      {URL: "http://a", HELO: "a"},
		"a host name for helo": {URL: "smtp://a", HELO: "a\r\nMAIL"},
		"type needs":           {URL: "udp://a:1", Type: "A"},
		"a URL with udp":       {URL: "dns://a", Datagram: &UDP{}},
		"at most 1200 bytes":   {URL: "udp://a:1", Datagram: &UDP{Payload: make([]byte, longestDatagram+1)}},
	} {
		if v.Timeout == 0 {
			v.Timeout = leastMySQLTimeout
		}

		if err := v.Compile(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", v.URL, err, want)
		}
	}
}
