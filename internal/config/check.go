package config

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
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

func check(b *Builder) *checkBuild { return b.check }

// connectRows are the keywords that all checks with a network connection share.
var connectRows = slices.Concat(keyword.Table[Builder]{
	parse.Row("connect_ip", "", func(b *Builder, s *syntax.Statement) {
		a, ok := b.Address(s, b.Text(s))
		if from := check(b).bind; ok && from.IsValid() && from.Is4() != a.Is4() {
			b.Errorf(s, "%s: it is of another family than bindto: it is ignored", a)
		} else if ok {
			check(b).ip = a
		}
	}),
	parse.Row("connect_port", "", parse.Int(1, 65535, func(b *Builder) *int { return &check(b).port })),
	parse.Row("bindto", "", func(b *Builder, s *syntax.Statement) {
		a, ok := b.Address(s, b.Text(s))
		to := check(b).ip
		if !to.IsValid() {
			to = b.real.addr.Addr()
		}

		if ok && to.IsValid() && to.Is4() != a.Is4() {
			b.Errorf(s, "%s: it is of another family than the address to connect to: it is ignored", a)
		} else if ok {
			check(b).bind = a
		}
	}),
	parse.Row("bind_if", "", func(b *Builder, s *syntax.Statement) {
		if name := b.Text(s); len(name) > parse.MaxInterfaceName {
			b.Errorf(s, "%q: expected the name of an interface, %d letters at most", name, parse.MaxInterfaceName)
		} else if name != "" {
			check(b).Interface = name
		}
	}),
	parse.Row("bind_port", "", parse.Int(1, 65535, func(b *Builder) *int { return &check(b).from })),
	parse.Row("fwmark", "the mark of the check's own packets", parse.Int(0, math.MaxUint32, func(b *Builder) *int {
		return &check(b).mark
	})),
}, timingRows)

var timingRows = settingRows(0, func(b *Builder) *settings { return &check(b).settings })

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
	parse.Row("SIMPLE_CHECK", "Drover's own: connect, send request, look for receive", dialogReader("simple")),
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
			c.UDP = &checker.UDP{MaxReply: 255}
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

// finishCheck builds the final check, with the defaults and the settings that it inherits from its real and virtual
// server. It returns false if the check must be dropped.
func (b *Builder) finishCheck(c *checkBuild, r *realBuild, v *virtualBuild, addr netip.AddrPort) (checker.Check, bool) {
	s := c.settings.or(r.settings).or(v.settings)
	check := c.Check
	if check.Kind == checker.KindBFD {
		check.StartDown = *cmp.Or(s.alpha, new(false))
		return check, true
	}

	check.Delay = *cmp.Or(s.delay, new(defaultDelay))
	retry, retryDelay := DefaultRetry(check.Kind, check.Delay)
	check.Timing.Timeout = *cmp.Or(s.timeout, new(defaultTimeout))
	check.Warmup = *cmp.Or(s.warmup, new(check.Delay))
	check.Retry = *cmp.Or(s.retry, &retry)
	check.RetryDelay = *cmp.Or(s.retryDelay, &retryDelay)
	check.StartDown = *cmp.Or(s.alpha, new(false))
	check.LogAll = *cmp.Or(s.logAll, &b.Config.Global.LogAllFailures)
	check.Addr = addr
	if c.ip.IsValid() {
		check.Addr = netip.AddrPortFrom(c.ip, addr.Port())
	}
	if c.port > 0 {
		check.Addr = netip.AddrPortFrom(check.Addr.Addr(), uint16(c.port))
	}

	if c.bind.IsValid() || c.from > 0 {
		bind := c.bind
		if !bind.IsValid() {
			bind = netip.IPv4Unspecified()
			if check.Addr.Addr().Is6() {
				bind = netip.IPv6Unspecified()
			}
		}

		check.Bind = netip.AddrPortFrom(bind, uint16(c.from))
	}

	check.Mark = uint32(c.mark)
	if check.Role() != nil {
		finishRole(c, &check, r, v)
	}
	if *cmp.Or(s.via, new(false)) {
		b.viaVIP(c, &check, r, v)
	}

	check.ProxyHeader = v.wantsProxyHeader(r, &check)
	return check, b.finishKind(c, &check, s)
}

func (c *checkBuild) raw() CheckBlock {
	raw := CheckBlock{LogAll: *cmp.Or(c.logAll, new(false)), VirtualHost: c.virtualHost, HasPort: c.port > 0}
	if c.Misc != nil {
		raw.MiscTimeout = c.Misc.Timeout
	}
	return raw
}

// viaVIP implements check_via vip: it makes a check connect to the VIP instead of the server. The check's packets carry
// a firewall mark whose service has only this server, so the data path forwards them to that server.
func (b *Builder) viaVIP(c *checkBuild, check *checker.Check, r *realBuild, v *virtualBuild) {
	key := v.Services[0]
	switch {
	case r.Destination.Forwarding == lvs.FullNAT:
		return // clients reach the server from the director too, so the plain check tests the same path
	case key.Mark != 0 || key.Addr.Port() == 0:
		b.Warn(c.at, "check_via", "%s has no address and port to check: the check uses the server's", v.title())
		return
	case check.Kind == checker.KindMisc || check.Kind == checker.KindFile || check.Kind == checker.KindPing:
		return // these checks use no port
	case check.Kind == checker.KindUDP || check.Kind == checker.KindDNS:
		// The data path knows a client's port for minutes after its last packet, and another check may have it then.
		b.Warn(c.at, "check_via", "UDP checks go to the server")
		return
	case check.Mark != 0 || c.ip.IsValid() || c.port > 0:
		b.Warn(c.at, "check_via", "fwmark, connect_ip and connect_port have no effect with it: they are ignored")
	}

	if r.ViaMark == 0 {
		r.ViaMark = b.viaMark(v.Name + " " + r.Name)
	}

	check.Addr = key.Addr
	check.Mark = r.ViaMark

	if r.Destination.Forwarding != lvs.Masquerade {
		check.Via = r.Destination.Addr.Addr() // with NAT, the reply to the VIP comes through the server's gateway
	}
}

// The firewall marks for check_via start at viaMarks, and differ in their low 28 bits.
const (
	viaMarks    = 0x4000_0000
	viaMarkBits = 0x0fff_ffff
)

// viaMark allocates the firewall mark that steers "check_via vip" health checks to the named real
// server. The mark is a hash of the name, so it stays the same across reloads and restarts unless
// two names collide.
func (b *Builder) viaMark(name string) uint32 {
	h := fnv.New32a()
	h.Write([]byte(name)) //nolint:errcheck // it never fails

	for n := h.Sum32(); ; n++ {
		mark := viaMarks | n&viaMarkBits
		if !b.marks[mark] {
			b.marks[mark] = true
			return mark
		}
	}
}

func (b *Builder) finishKind(c *checkBuild, check *checker.Check, s settings) bool {
	switch {
	case check.HTTP != nil:
		h := *check.HTTP
		h.VirtualHost = s.virtualHost
		if check.Kind == checker.KindSSL {
			h.TLS = b.tls()
		}
		check.HTTP = &h

	case check.Misc != nil:
		m := *check.Misc
		if m.Timeout == 0 {
			m.Timeout = check.Delay
		}

		if m.User == "" {
			m.User = b.Config.Global.ScriptUser
			m.Group = b.Config.Global.ScriptGroup
		}

		check.Misc = &m
		return b.validateProgram(c.at, check)

	case check.File != nil:
		file, ok := b.files[c.file]
		if !ok {
			b.Warn(c.at, "FILE_CHECK", "track_file %q does not exist: the check is ignored", c.file)
			return false
		}

		reverse := check.File.Reverse
		check.File = &checker.File{Path: file.path, Weight: file.weight, Reverse: file.reverse}
		if file.reverse {
			check.File.Weight = -file.weight
		}

		if c.weight != nil {
			check.File.Weight = *c.weight
			check.File.Reverse = reverse
		}

		check.Delay = time.Second
		check.Warmup = 0
	}

	return true
}

const (
	defaultDelay   = 60 * time.Second
	defaultTimeout = 5 * time.Second
)

// DefaultRetry returns the default number of retries for a kind of check, and the delay before each.
func DefaultRetry(kind checker.Kind, delay time.Duration) (times int, after time.Duration) {
	switch kind {
	case checker.KindHTTP, checker.KindSSL:
		return 1, 3 * time.Second
	case checker.KindDNS:
		return 3, delay
	case checker.KindMisc:
		return 0, time.Second
	}

	return 1, time.Second
}

// validateProgram handles a MISC_CHECK whose program is missing or unsafe, and reports whether to keep the check. As in
// keepalived, the server keeps its initial state: up, or down with alpha.
func (b *Builder) validateProgram(at syntax.Position, check *checker.Check) bool {
	m := check.Misc
	if _, err := exec.LookPath(m.Command[0]); err != nil && !strings.HasPrefix(m.Command[0], "<") {
		m.Refused = m.Command[0] + " can't be run"
	} else if err := b.insecure(m.Command[0], m.User); err != nil {
		m.Refused = fmt.Sprintf("%s will not be run: %v", m.Command[0], err)
	}

	switch {
	case m.Refused == "":
	case check.StartDown:
		b.Warn(at, "MISC_CHECK", "%s: with alpha the server stays down until you fix that and reload", m.Refused)
	default:
		b.Warn(at, "MISC_CHECK", "%s: the check is ignored, as if it always succeeded", m.Refused)
		return false
	}

	return true
}
