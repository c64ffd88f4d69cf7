package haproxy

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"regexp"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// oldHello is a ClientHello of SSL 3.0. A server answers with a handshake record or an alert, and for HAProxy either
// means that it is up. A whole handshake would fail at a server that needs a name or a client's certificate.
const oldHello = "\x16\x03\x00\x00\x2f" + // the record's type, version and length
	"\x01\x00\x00\x2b\x03\x00" + // the message's type, length and version
	"Drover checks that you speak TLS" + // 32 bytes in place of random ones
	"\x00\x00\x04\x00\x2f\x00\x35\x01\x00" // no session, two ciphers, and no compression

// readProtocol applies an option that names the protocol of the checks.
func (p *probe) readProtocol(l *line) error {
	switch l.word(1) {
	case "ssl-hello-chk":
		p.talk = checker.Dialog{Request: oldHello, Receive: `^[\x15\x16]`}
	case "mysql-check":
		p.talk = checker.Dialog{Protocol: "mysql", User: l.after("user", "")}
	case "pgsql-check": // PGSQL_CHECK would log in. HAProxy sends a StartupMessage, and expects a request to authenticate.
		startup := "\x00\x03\x00\x00user\x00" + l.word(3) + "\x00\x00"
		p.talk = checker.Dialog{
			Request: string(binary.BigEndian.AppendUint32(nil, uint32(4+len(startup)))) + startup,
			Receive: "^R",
		}
	case "redis-check":
		p.talk.Protocol = "redis"
	case "ldap-check":
		p.talk.Protocol = "ldap"
	case "smtpchk":
		p.helo = cmp.Or(l.word(3), "localhost")
		if l.word(2) == "EHLO" {
			l.Note("Drover's check says HELO")
		}
	}

	return nil
}

// redisCommand begins the usual checks of Redis, which takes a command before it has answered the one before.
var redisCommand = lazy.Compile(`(?i)^(auth |ping\r\n|info |role\r\n)`)

// readDialog applies a tcp-check line. Drover's check sends once, and then looks for all expected texts in their order.
func (p *probe) readDialog(l *line) error {
	verb := l.word(1)
	args := l.words[min(2, len(l.words)):]
	if n := len(args) - 2; at(args, n) == "comment" {
		args = args[:n]
	}

	text := at(args, len(args)-1)
	if verb == "send-binary" || at(args, 0) == "binary" {
		data, err := hex.DecodeString(text)
		text = string(data)
		if err != nil {
			return errors.New("expected pairs of hex digits")
		}
	}

	switch {
	case has("send send-binary", verb) && len(args) == 1:
		if p.talk.Receive != "" && p.talk.Request == "" {
			return errors.New("the proxy's check would send this before the server's greeting")
		}

		if p.talk.Receive != "" && !redisCommand.MatchString(p.talk.Request) {
			return errors.New("the proxy's check would send this before the earlier answers")
		}

		p.talk.Request += text
		return nil
	case verb != "expect" || len(args) != 2 || !has("string binary rstring", args[0]):
		return errUnknown
	case args[0] != "rstring":
		text = regexp.QuoteMeta(text)
	case p.talk.Receive != "" && text[0] == '^':
		return errors.New("only the first answer can be tested from its beginning")
	default:
		text = "(?:" + text + ")"
	}

	if _, err := regexp.Compile(text); err != nil {
		return errors.New("expected UTF-8, and a regular expression that RE2 can read")
	}

	if p.talk.Receive != "" {
		p.talk.Receive += "(?s:.*)"
	}

	p.talk.Receive += text
	return nil
}

// asDialog makes a check speak the probe's protocol, if it has one.
func (p *probe) asDialog(check *checker.Check) {
	switch talk := p.talk; {
	case p.helo != "" && !p.tls:
		check.Kind = checker.KindSMTP
		check.SMTP = &checker.SMTP{HELO: p.helo}
	case talk != checker.Dialog{} || p.tls:
		talk.Protocol = cmp.Or(talk.Protocol, "simple")
		talk.TLS = p.tls
		check.Kind = checker.KindDialog
		check.Dialog = &talk
	}
}
