package config

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

var smtpBlock = &blockKind{name: "SMTP_CHECK", rows: slices.Concat([]row{
	{"host", Acted, "another address that must answer: a separate check, with connect_ip, connect_port and bindto", (*Builder).readHost},
	{"helo_name", Acted, "", storeText(func(b *Builder) *string { return &check(b).SMTP.HELO })},
}, connectRows)}

var dnsTypes = strings.Fields("A NS CNAME SOA MX TXT AAAA")

var dnsBlock = &blockKind{name: "DNS_CHECK", rows: slices.Concat([]row{
	{"type", Acted, "", func(b *Builder, s *syntax.Statement) {
		name := strings.ToUpper(b.Text(s))
		if !slices.Contains(dnsTypes, name) {
			b.Errorf(s, "%q: expected one of %s", name, joined(dnsTypes))
			return
		}
		check(b).DNS.Type = name
	}},
	{"name", Acted, "", storeText(func(b *Builder) *string { return &check(b).DNS.Name })},
}, connectRows)}

var udpBlock = &blockKind{name: "UDP_CHECK", rows: slices.Concat([]row{
	{"payload", Acted, "", func(b *Builder, s *syntax.Statement) {
		data, _, err := hexString(joined(s.Values()), false)
		if err == nil && len(data) == 0 {
			err = fmt.Errorf("want bytes as hexadecimal digits")
		}
		if err != nil {
			b.Errorf(s, "%v", err)
			return
		}
		check(b).UDP.Payload = data
	}},
	{"require_reply", Acted, "", func(b *Builder, s *syntax.Statement) {
		data, mask, err := hexString(joined(s.Values()), true)
		if err != nil {
			b.Errorf(s, "%v", err)
			return
		}
		check(b).UDP.Require, check(b).UDP.Reply, check(b).UDP.ReplyMask = true, data, mask
	}},
	{"min_reply_length", Acted, "only if require_reply has data", Integer(0, 65507, func(b *Builder) *int { return &check(b).UDP.MinReply })},
	{"max_reply_length", Acted, "only if require_reply has data", Integer(0, 65507, func(b *Builder) *int { return &check(b).UDP.MaxReply })},
}, connectRows)}

var miscBlock = &blockKind{name: "MISC_CHECK", rows: slices.Concat([]row{
	{"misc_path", Acted, "", func(b *Builder, s *syntax.Statement) {
		if script := b.script(s); script != nil {
			check(b).Misc.Command = script.Command // keepalived does not look at what follows the program
		}
	}},
	{"misc_timeout", Acted, "", storeTime(0, maxTimer, func(b *Builder) *time.Duration { return &check(b).Misc.Timeout })},
	{"misc_dynamic", Acted, "", looseBool(func(b *Builder) *bool { return &check(b).Misc.Dynamic })},
	{"user", Acted, "", func(b *Builder, s *syntax.Statement) {
		check(b).Misc.User = b.Text(s)
		if len(s.Words) > 2 {
			check(b).Misc.Group = s.Words[2]
		}
	}},
}, timingRows)}

var fileBlock = &blockKind{name: "FILE_CHECK", rows: []row{
	{"track_file", Acted, "", func(b *Builder, s *syntax.Statement) {
		switch name := b.Text(s); {
		case name == "":
		case b.files[name] == nil:
			b.Errorf(s, "no track_file %q is defined before this line: it is ignored", name)
		default:
			check(b).file = name
		}
	}},
	{"weight", Acted, "", (*Builder).readFileWeight},
	{"dynamic", Noted, "the weight is added in any case, as in keepalived 2.2.7", nil},
}}

// bfdCheckBlock holds the keywords of BFD_CHECK, which has no timing settings.
var bfdCheckBlock = &blockKind{name: "BFD_CHECK", rows: []row{
	{"name", Acted, "of a bfd_instance before", (*Builder).readBFDName},
	{"alpha", Acted, "", func(b *Builder, s *syntax.Statement) {
		if !check(b).invalid { // keepalived skips the rest of a check with a bad name
			storeOptionalBool(func(b *Builder) **bool { return &check(b).alpha })(b, s)
		}
	}},
}}

func (b *Builder) readBFDName(s *syntax.Statement) {
	c := check(b)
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
		c.BFD.Name, c.Addr = name, netip.AddrPortFrom(x.Neighbour, 0)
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
		check(b).File.Reverse = true
	}
	check(b).weight = &n
}

var dialogBlock = &blockKind{name: "the check", own: true, rows: slices.Concat([]row{
	{"login", Acted, "", storeText(func(b *Builder) *string { return &check(b).Dialog.User })},
	{"passwd password", Acted, "", storeText(func(b *Builder) *string { return &check(b).Dialog.Password })},
	{"database", Acted, "", storeText(func(b *Builder) *string { return &check(b).Dialog.Database })},
	{"request", Acted, "", func(b *Builder, s *syntax.Statement) {
		if words := s.Escaped(); len(words) > 1 {
			check(b).Dialog.Request = words[1]
		}
	}},
	{"receive", Acted, "", func(b *Builder, s *syntax.Statement) {
		if words := s.Escaped(); len(words) > 1 {
			check(b).Dialog.Receive = words[1]
		}
	}},
	{"tls", Acted, "", StoreBool(func(b *Builder) *bool { return &check(b).Dialog.TLS })},
}, connectRows)}

func dialogReader(protocol string) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		c := &checkBuild{Check: checker.Check{Kind: checker.KindDialog, Dialog: &checker.Dialog{Protocol: protocol}}, at: s.At}
		block := dialogBlock
		if protocol == "mysql" {
			block = mysqlBlock
		}
		b.readCheck(s, c, block)
	}
}
