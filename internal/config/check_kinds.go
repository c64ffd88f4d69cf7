package config

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// smtpKeywords returns the keywords of SMTP_CHECK. They can't be a variable, because a host block has them again.
func smtpKeywords() keyword.Table[Builder] {
	return slices.Concat(keyword.Table[Builder]{
		parse.Row("host",
			"another address that must answer: a separate check, with connect_ip, connect_port and bindto",
			(*Builder).readHost),
		parse.Row("helo_name", "", readHELO),
	}, connectRows)
}

var readHELO = parse.Text(func(b *Builder) *string { return &b.check.SMTP.HELO })

var dnsTypes = strings.Fields("A NS CNAME SOA MX TXT AAAA")

func (b *Builder) readDNSType(s *syntax.Statement) {
	name := strings.ToUpper(b.Text(s))
	if !slices.Contains(dnsTypes, name) {
		b.Errorf(s, "%q: expected one of %s", name, joined(dnsTypes))
		return
	}
	b.check.DNS.Type = name
}

var dnsKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("type", "", (*Builder).readDNSType),
	parse.Row("name", "", parse.Text(func(b *Builder) *string { return &b.check.DNS.Name })),
}, connectRows)

var udpKeywords = slices.Concat(datagramRows, connectRows)

// newDatagram returns keepalived's defaults for UDP_CHECK.
func newDatagram() *checker.UDP { return &checker.UDP{MaxReply: 255} }

// datagramRows are the keywords that UDP_CHECK shares with client_check.
var datagramRows = keyword.Table[Builder]{
	parse.Row("payload", "", func(b *Builder, s *syntax.Statement) {
		data, _, err := hexString(joined(s.Values()), false)
		if err == nil && len(data) == 0 {
			err = fmt.Errorf("want bytes as hexadecimal digits")
		}
		if err != nil {
			b.Errorf(s, "%v", err)
			return
		}

		b.check.UDP.Payload = data
	}),
	parse.Row("require_reply", "", func(b *Builder, s *syntax.Statement) {
		data, mask, err := hexString(joined(s.Values()), true)
		if err != nil {
			b.Errorf(s, "%v", err)
			return
		}

		b.check.UDP.Require = true
		b.check.UDP.Reply = data
		b.check.UDP.ReplyMask = mask
	}),
	parse.Row("min_reply_length", "applies only if require_reply names the reply's bytes",
		parse.Int(0, 65507, func(b *Builder) *int { return &b.check.UDP.MinReply })),
	parse.Row("max_reply_length", "applies only if require_reply names the reply's bytes",
		parse.Int(0, 65507, func(b *Builder) *int { return &b.check.UDP.MaxReply })),
}

var miscKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("misc_path", "", func(b *Builder, s *syntax.Statement) {
		if script := b.Script(s); script != nil {
			b.check.Misc.Command = script.Command // keepalived does not look at what follows the program
		}
	}),
	parse.Row("misc_timeout", "",
		parse.Duration(0, parse.MaxTimer, func(b *Builder) *time.Duration { return &b.check.Misc.Timeout })),
	parse.Row("misc_dynamic", "", looseBool(func(b *Builder) *bool { return &b.check.Misc.Dynamic })),
	parse.Row("user", "", func(b *Builder, s *syntax.Statement) {
		b.check.Misc.User = b.Text(s)
		if len(s.Words) > 2 {
			b.check.Misc.Group = s.Words[2]
		}
	}),
}, timingRows)

var fileKeywords = keyword.Table[Builder]{
	parse.Row("track_file", "", func(b *Builder, s *syntax.Statement) {
		switch name := b.Text(s); {
		case name == "":
		case b.files[name] == nil:
			b.Errorf(s, "no track_file %q is defined before this line: it is ignored", name)
		default:
			b.check.file = name
		}
	}),
	parse.Row("weight", "", (*Builder).readFileWeight),
	parse.Ignored[Builder]("dynamic", "the weight is added in any case, as in keepalived 2.2.7"),
}

// bfdCheckKeywords holds the keywords of BFD_CHECK, which has no timing settings.
var bfdCheckKeywords = keyword.Table[Builder]{
	parse.Row("name", "the name of a bfd_instance that stands earlier in the file", (*Builder).readBFDName),
	parse.Row("alpha", "", func(b *Builder, s *syntax.Statement) {
		if !b.check.invalid { // keepalived skips the rest of a check with a bad name
			parse.OptionalBool(func(b *Builder) **bool { return &b.check.alpha })(b, s)
		}
	}),
}

func (b *Builder) readBFDName(s *syntax.Statement) {
	c := b.check
	if c.invalid {
		return
	}

	c.invalid = true
	name := b.Text(s)
	x := b.bfds[name]
	switch {
	case name == "":
	case len(s.Words) > 2:
		b.Errorf(s, "expected one name: the check is ignored")
	case x == nil || !x.ForServers:
		b.Errorf(s, "no such bfd_instance for checks is defined before this line: the check is ignored")
	case c.BFD.Name != "":
		b.Errorf(s, "it already has the name %s: the check is ignored", c.BFD.Name)
	case slices.ContainsFunc(b.real.checks, func(other *checkBuild) bool { return other.BFD != nil && other.BFD.Name == name }):
		b.Errorf(s, "the server already has a BFD_CHECK of %s: the check is ignored", name)
	default:
		c.invalid = false
		c.BFD.Name = name
		c.Addr = netip.AddrPortFrom(x.Neighbour, 0)
	}
}

func (b *Builder) readFileWeight(s *syntax.Statement) {
	n, ok := b.Number(s, -math.MaxInt32, math.MaxInt32)
	if !ok {
		return
	}

	if len(s.Words) > 2 {
		if s.Words[2] != "reverse" {
			b.Errorf(s, "%q: expected reverse, or nothing", s.Words[2])
			return
		}
		n = -n
		b.check.File.Reverse = true
	}

	b.check.weight = &n
}

// allOnce returns the keywords of a check that keepalived does not have. Each gets a warning when it is given twice.
func allOnce(table keyword.Table[Builder]) keyword.Table[Builder] {
	table = slices.Clone(table)
	for i := range table {
		table[i].Repeats = false
	}

	return table
}

var dialogKeywords = allOnce(slices.Concat(keyword.Table[Builder]{
	parse.Row("login",
		"the user to log in as. For LDAP_CHECK, the name to bind as",
		parse.Text(func(b *Builder) *string { return &b.check.Dialog.User })),
	parse.Row("passwd password", "the user's password", parse.Text(func(b *Builder) *string { return &b.check.Dialog.Password })),
	parse.Row("database",
		"the database to use, for MYSQL_CHECK and PGSQL_CHECK. For REDIS_CHECK, the database's number",
		parse.Text(func(b *Builder) *string { return &b.check.Dialog.Database })),
	parse.Row("request",
		"a query for MYSQL_CHECK and PGSQL_CHECK, one command for REDIS_CHECK, or the text that SIMPLE_CHECK sends",
		func(b *Builder, s *syntax.Statement) {
			if words := s.Escaped(); len(words) > 1 {
				b.check.Dialog.Request = words[1]
			}
		}),
	parse.Row("receive",
		"a regular expression that the answer must match. For FTP, IMAP and POP, the answer is the greeting",
		func(b *Builder, s *syntax.Statement) {
			if words := s.Escaped(); len(words) > 1 {
				b.check.Dialog.Receive = words[1]
			}
		}),
	parse.Row("tls", "connect with TLS", parse.Bool(func(b *Builder) *bool { return &b.check.Dialog.TLS })),
}, connectRows))

func dialogReader(protocol string) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		c := &checkBuild{
			Check: checker.Check{Kind: checker.KindDialog, Dialog: &checker.Dialog{Protocol: protocol}},
			at:    s.At,
		}

		if protocol == "mysql" {
			b.readCheck(s, c, "MYSQL_CHECK", mysqlKeywords)
		} else {
			b.readCheck(s, c, "the check", dialogKeywords)
		}
	}
}

// hexString parses keepalived's notation for bytes: groups of hexadecimal digits, where a group of odd length ends with
// a one-digit byte. If wild is true, x matches any four bits. mask has the bits that must match.
func hexString(text string, wild bool) (data, mask []byte, err error) {
	for group := range strings.FieldsSeq(text) {
		for len(group) > 0 {
			part := group[:min(2, len(group))]
			group = group[len(part):]

			var value, bits byte
			for _, c := range part {
				value, bits = value<<4, bits<<4
				switch {
				case wild && (c == 'x' || c == 'X'):
				default:
					digit, err := strconv.ParseUint(string(c), 16, 8)
					if err != nil {
						return nil, nil, fmt.Errorf("%q: expected a hexadecimal digit", c)
					}
					value, bits = value|byte(digit), bits|0xf
				}
			}

			if len(part) == 1 {
				bits |= 0xf0
			}

			data = append(data, value)
			mask = append(mask, bits)
		}
	}

	return data, mask, nil
}
