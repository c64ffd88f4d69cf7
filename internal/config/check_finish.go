package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

const defaultDelay = 60 * time.Second

// DefaultConnectTimeout is keepalived's default for the connect_timeout of a health check.
const DefaultConnectTimeout = 5 * time.Second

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
	check.Timing.Timeout = *cmp.Or(s.timeout, new(DefaultConnectTimeout))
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
