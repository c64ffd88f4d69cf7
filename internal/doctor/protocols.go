package doctor

import (
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The first bytes of TLS records.
const (
	tlsAlert     = "\x15\x03"
	tlsHandshake = "\x16\x03"
)

// How many bytes a client sends at least in a TLS handshake.
const (
	leastTLSHello  = 50
	leastTLSFinish = 48 // after its hello; an alert is shorter
)

// usualTLSFinish is the most that a client sends after its hello in a handshake with X25519, without a certificate.
const usualTLSFinish = 93

const dnsPort = 53

var (
	// greetingPorts are the ports of FTP, SSH, SMTP, POP3, IMAP, submission and MySQL, whose servers speak first.
	greetingPorts = []uint16{21, 22, 25, 110, 143, 587, 3306}
	// greetingTLSPorts are the ports of SMTP, IMAP and POP3 over TLS.
	greetingTLSPorts = []uint16{465, 993, 995}
	// answeredUDP are the ports of UDP services whose clients need replies: DNS, NTP, SNMP, QUIC, IKE,
	// OpenVPN, RADIUS, STUN and SIP.
	answeredUDP = []uint16{dnsPort, 123, 161, 443, 500, 1194, 1812, 1813, 3478, 4500, 5060}
	// numberedUDP are the ports of DNS and RADIUS. Each question begins with a number of its own, so
	// a client repeats those bytes only if it has got no answer.
	numberedUDP = []uint16{dnsPort, 1812, 1813}

	httpMethods = []string{"GET ", "POST ", "HEAD ", "PUT ", "DELETE ", "PATCH ", "OPTIONS /", "OPTIONS *", "PRI * "}
	// refusals are the first words with which SMTP, FTP, IMAP, POP3 and Redis turn a client away.
	refusals = []string{
		"421 ", "421-", "554 ", "554-", "* BYE", "-ERR [",
		"-ERR max", "-DENIED", "-LOADING", "-MASTERDOWN", "-BUSY ", "-CLUSTERDOWN",
	}
)

func beginsWith(side *lvs.Side, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(side.Opening, prefix) })
}

// byteAt returns one of a side's first bytes. An opening leaves out the zeros at its end.
func byteAt(side *lvs.Side, i int) byte {
	if i >= len(side.Opening) {
		return 0
	}
	return side.Opening[i]
}

// A language is a protocol whose first message needs an answer. Languages are bits, so that they form sets.
type language uint8

const (
	speaksHTTP language = 1 << iota
	speaksTLS
	speaksDNS
	speaksMySQL
)

// languageOf returns what a client has begun with, or 0 for another protocol, which may be one-way.
func languageOf(s *lvs.Sample) language {
	const responseAndOpcode = 0xf8
	client := &s.FromClient
	isQuery := byteAt(client, 2)&responseAndOpcode == 0 && byteAt(client, 4) == 0 && byteAt(client, 5) == 1 // of one name

	switch udp := s.Protocol == lvs.UDP; {
	case udp && isQuery && s.Virtual.Port() == dnsPort:
		return speaksDNS
	case udp:
	case beginsWith(client, tlsHandshake) && client.Bytes >= leastTLSHello:
		return speaksTLS
	case beginsWith(client, httpMethods...):
		return speaksHTTP
	case isMySQLLogin(client):
		return speaksMySQL
	}

	return 0
}

func needsAnswer(s *lvs.Sample) bool { return languageOf(s) != 0 }

// inTLSHandshake reports whether a client has begun a TLS handshake, and has not finished it.
func inTLSHandshake(client *lvs.Side) bool {
	return beginsWith(client, tlsHandshake) && (client.Acked == 0 || client.Bytes-client.FirstFlight < leastTLSFinish)
}

// isSpareTLS reports whether a client has finished its TLS handshake, has asked nothing, and expects no greeting.
func isSpareTLS(s *lvs.Sample) bool {
	client := &s.FromClient
	return beginsWith(client, tlsHandshake) && !inTLSHandshake(client) && client.Bytes-client.FirstFlight <= usualTLSFinish &&
		!slices.Contains(greetingTLSPorts, s.Virtual.Port())
}

// httpStatus returns the status of a server's HTTP response, or "".
func httpStatus(server *lvs.Side) string {
	const at = len("HTTP/1.1 ")
	if !beginsWith(server, "HTTP") || len(server.Opening) <= at {
		return ""
	}
	return server.Opening[at:]
}

// refusalOf describes a server's first answer, if that is its protocol's way to turn a client away.
func refusalOf(s *lvs.Sample) (refusal phrase, refuses bool) {
	client, server := &s.FromClient, &s.FromServer
	switch {
	case s.Protocol == lvs.UDP:
		return dnsRefusal(s)
	case server.Opening == "":
		return phrase{}, false
	case beginsWith(server, tlsAlert):
		return phrase{"a TLS alert", "TLS 告警"}, true
	case beginsWith(client, tlsHandshake) && !beginsWith(server, tlsHandshake):
		return phrase{"no TLS, although the client has begun with TLS", "非 TLS 数据，而客户端用的是 TLS"}, true
	case client.FirstFlight == 0 && isMySQLError(server):
		return phrase{"an error of MySQL in place of its greeting", "MySQL 的错误包，而不是握手包"}, true
	}

	for _, words := range refusals {
		if beginsWith(server, words) {
			quoted := `"` + strings.TrimRight(words, " -[") + `"`
			return phrase{quoted, quoted}, true
		}
	}

	if bansClient(s) {
		quoted := `"` + server.Opening[:len("550")] + `"`
		return phrase{quoted, quoted}, true
	}

	return phrase{}, false
}

// errorGreeting matches the start of an error of SMTP or FTP.
var errorGreeting = regexp.MustCompile(`^[45]\d\d[ -]`)

// bansClient reports whether a server has greeted with an error that may be meant for this client alone. A healthy mail
// server treats most of its clients like this, because they send spam.
func bansClient(s *lvs.Sample) bool {
	server := &s.FromServer
	return s.FromClient.FirstFlight == 0 && errorGreeting.MatchString(server.Opening) && !beginsWith(server, refusals...)
}

// mysqlHeader is the size of the header of a MySQL packet.
const mysqlHeader = 4

// firstMySQLPacket reads a side's first bytes as the header of a MySQL packet. The size includes the header.
func firstMySQLPacket(side *lvs.Side) (size uint32, number byte) {
	length := uint32(byteAt(side, 0)) | uint32(byteAt(side, 1))<<8 | uint32(byteAt(side, 2))<<16
	return mysqlHeader + length, byteAt(side, 3)
}

// isMySQLError reports whether a server has sent only a packet number 0 of the type ERR.
func isMySQLError(server *lvs.Side) bool {
	const typeERR = 0xff
	size, number := firstMySQLPacket(server)
	return server.Bytes == size && number == 0 && byteAt(server, mysqlHeader) == typeERR
}

// isMySQLLogin reports whether a client has answered a greeting with a whole packet number 1.
func isMySQLLogin(client *lvs.Side) bool {
	size, number := firstMySQLPacket(client)
	return client.Greeted && client.Bytes >= size && number == 1
}

func dnsRefusal(s *lvs.Sample) (refusal phrase, refuses bool) {
	const responseCode = 0x0f
	names := map[byte]string{2: "SERVFAIL", 5: "REFUSED"}

	name := names[byteAt(&s.FromServer, 3)&responseCode]
	return phrase{name, name}, name != "" && needsAnswer(s)
}
