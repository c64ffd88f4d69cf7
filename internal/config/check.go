package config

import (
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A checkBuild is a health check that is still being parsed.
type checkBuild struct {
	checker.Check
	maxLag    *time.Duration
	maxWait   *time.Duration
	adminPort int
	settings
	at      syntax.Position
	ip      netip.Addr
	port    int
	bind    netip.Addr
	from    int // bind_port
	mark    int
	file    string // track_file
	weight  *int
	hosts   []*checkBuild // further addresses that must answer, from host blocks
	invalid bool          // it is unusable
}

// connectRows are the keywords that all checks with a network connection share.
var connectRows = slices.Concat(keyword.Table[Builder]{
	parse.Row("connect_ip", "", func(b *Builder, s *syntax.Statement) {
		a, ok := b.Address(s, b.Text(s))
		if from := b.check.bind; ok && from.IsValid() && from.Is4() != a.Is4() {
			b.Errorf(s, "%s: it is of another family than bindto: it is ignored", a)
		} else if ok {
			b.check.ip = a
		}
	}),
	parse.Row("connect_port", "", parse.Int(1, 65535, func(b *Builder) *int { return &b.check.port })),
	parse.Row("bindto", "", func(b *Builder, s *syntax.Statement) {
		a, ok := b.Address(s, b.Text(s))
		to := b.check.ip
		if !to.IsValid() {
			to = b.real.addr.Addr()
		}

		if ok && to.IsValid() && to.Is4() != a.Is4() {
			b.Errorf(s, "%s: it is of another family than the address to connect to: it is ignored", a)
		} else if ok {
			b.check.bind = a
		}
	}),
	parse.Row("bind_if", "", func(b *Builder, s *syntax.Statement) {
		if name := b.Text(s); len(name) > parse.MaxInterfaceName {
			b.Errorf(s, "%q: expected the name of an interface, %d letters at most", name, parse.MaxInterfaceName)
		} else if name != "" {
			b.check.Interface = name
		}
	}),
	parse.Row("bind_port", "", parse.Int(1, 65535, func(b *Builder) *int { return &b.check.from })),
	parse.Row("fwmark", "the mark of the check's own packets",
		parse.Int(0, math.MaxUint32, func(b *Builder) *int { return &b.check.mark })),
}, timingRows)

var timingRows = settingRows(0, func(b *Builder) *settings { return &b.check.settings })

// checkRows are the keywords that add a health check to a real server.
var checkRows = keyword.Table[Builder]{
	parse.Row("TCP_CHECK", "", checkReader(checker.KindTCP, "TCP_CHECK", connectRows)),
	parse.Row("HTTP_GET", "", checkReader(checker.KindHTTP, "HTTP_GET", httpKeywords)),
	parse.Row("SSL_GET", "", checkReader(checker.KindSSL, "HTTP_GET", httpKeywords)),
	parse.Row("SMTP_CHECK", "", checkReader(checker.KindSMTP, "SMTP_CHECK", smtpKeywords())),
	parse.Row("DNS_CHECK", "", checkReader(checker.KindDNS, "DNS_CHECK", dnsKeywords)),
	parse.Row("UDP_CHECK", "", checkReader(checker.KindUDP, "UDP_CHECK", udpKeywords)),
	parse.Row("PING_CHECK", "", checkReader(checker.KindPing, "PING_CHECK", connectRows)),
	parse.Row("MISC_CHECK", "", checkReader(checker.KindMisc, "MISC_CHECK", miscKeywords)),
	parse.Row("FILE_CHECK", "", checkReader(checker.KindFile, "FILE_CHECK", fileKeywords)),
	parse.Row("BFD_CHECK", "", checkReader(checker.KindBFD, "BFD_CHECK", bfdCheckKeywords)),
	parse.Row("MYSQL_CHECK", "Drover's own, as ldirectord has it", dialogReader("mysql")),
	parse.Row("PGSQL_CHECK", "Drover's own, as ldirectord has it", dialogReader("pgsql")),
	parse.Row("REDIS_CHECK", "Drover's own", dialogReader("redis")),
	parse.Row("LDAP_CHECK", "Drover's own, as ldirectord has it", dialogReader("ldap")),
	parse.Row("IMAP_CHECK", "Drover's own, as ldirectord has it", dialogReader("imap")),
	parse.Row("POP_CHECK", "Drover's own, as ldirectord has it", dialogReader("pop")),
	parse.Row("FTP_CHECK", "Drover's own, as ldirectord has it", dialogReader("ftp")),
	parse.Row("SIMPLE_CHECK",
		"Drover's own: connects, sends the text of request, and expects an answer that matches receive",
		dialogReader("simple")),
}

// checkReader returns the readFunc for the block of one kind of check. Messages call that block by the given name.
func checkReader(kind checker.Kind, block string, table keyword.Table[Builder]) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		c := &checkBuild{Check: checker.Check{Kind: kind}, at: s.At}
		switch kind {
		case checker.KindHTTP, checker.KindSSL:
			c.HTTP = &checker.HTTP{Version: checker.HTTP10}
		case checker.KindSMTP:
			c.SMTP = &checker.SMTP{}
		case checker.KindDNS:
			c.DNS = &checker.DNS{Type: "SOA", Name: "."}
		case checker.KindUDP:
			c.UDP = newDatagram()
		case checker.KindMisc:
			c.Misc = &checker.Misc{}
		case checker.KindFile:
			c.File = &checker.File{}
		case checker.KindBFD:
			c.BFD = &checker.BFD{}
		}

		b.readCheck(s, c, block, table)
	}
}

func (b *Builder) readCheck(s *syntax.Statement, c *checkBuild, block string, table keyword.Table[Builder]) {
	b.check = c
	parse.BlockOrEmpty(b, block, table, s)
	b.check = nil

	if !b.complete(s, c) {
		b.ignoreCheck(s.At, s.Keyword())
		return
	}

	if c.Dialog != nil {
		b.warnDialog(s, c.Dialog)
	}

	b.real.checks = append(b.real.checks, c)
	for _, h := range c.hosts {
		h.settings = h.settings.or(c.settings)
		b.real.checks = append(b.real.checks, h)
	}
}

// readHost reads a host block of SMTP_CHECK, which adds an address to check. It inherits the settings that it does not
// set itself.
func (b *Builder) readHost(s *syntax.Statement) {
	around := b.check
	b.check = &checkBuild{Check: around.Check, at: s.At}
	parse.BlockOrEmpty(b, "SMTP_CHECK", smtpKeywords(), s)
	around.hosts = append(around.hosts, b.check)
	b.check = around
}

// complete reports whether a check has everything that it needs, and reports an error if not.
func (b *Builder) complete(s *syntax.Statement, c *checkBuild) bool {
	switch {
	case c.HTTP != nil && len(c.HTTP.URLs) == 0:
		b.Errorf(s, "no url: the check is ignored")
	case c.Misc != nil && len(c.Misc.Command) == 0:
		b.Errorf(s, "no misc_path: the check is ignored")
	case c.Misc != nil && !b.UserExists(s, c.Misc.User, c.Misc.Group):
	case c.UDP != nil && c.UDP.Require && c.UDP.MinReply > c.UDP.MaxReply:
		b.Errorf(s, "min_reply_length %d is more than max_reply_length %d: no reply can match",
			c.UDP.MinReply, c.UDP.MaxReply)
		return true
	case c.invalid: // already reported
	case c.BFD != nil && c.BFD.Name == "":
		b.Errorf(s, "no name: the check is ignored")
	case c.Kind == checker.KindFile && c.file == "":
		b.Errorf(s, "no track_file: the check is ignored")
	default:
		return true
	}

	return false
}
