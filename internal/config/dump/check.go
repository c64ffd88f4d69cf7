package dump

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// checks writes the health checks of all servers, with FILE_CHECKs last.
func (d *dumper) checks(c *config.Config, states []config.Running) {
	title := "------< Health checkers >------\n"
	for _, files := range []bool{false, true} {
		for i := range c.VirtualServers {
			v := &c.VirtualServers[i]
			for j := range v.RealServers {
				r := &v.RealServers[j]
				for k := range r.Checks {
					if m := r.Checks[k].Misc; m != nil && m.Refused != "" {
						continue // keepalived only counts it as failed
					}

					if (r.Checks[k].File != nil) == files {
						d.line("%s %s -> %s", title, virtualName(v), r.Name)
						title = ""
						d.check(&r.Checks[k], &states[i].Servers[j].Checks[k], c, r.CheckBlock(k))
					}
				}
			}
		}
	}
}

// check writes a check's settings and its state.
func (d *dumper) check(k *checker.Check, state *checker.State, c *config.Config, block config.CheckBlock) {
	yes := func(b bool) string { return choose(b, "yes", "no") }
	d.line("   Enabled = yes")
	d.line("   Up = %s", yes(state.Up))
	d.line("   Has run = %s", yes(state.HasRun))
	d.line("   Current weight = %d", state.Weight)

	if k.File == nil {
		d.line("   Alpha = %s", yes(k.StartDown))
	}
	if k.File == nil && k.BFD == nil {
		d.times(k, state)
	}

	d.line("   Log all failures = %s", yes(block.LogAll))
	if k.File == nil && k.BFD == nil && k.Misc == nil {
		d.endpoint(k)
	}

	switch {
	case k.HTTP != nil:
		d.http(k, block.VirtualHost)
	case k.Dialog != nil:
		d.line("   Keepalive method = %s_CHECK", strings.ToUpper(k.Dialog.Protocol))
	default:
		d.line("   Keepalive method = %s", k.Keyword())
		d.kind(k, c, block)
	}
}

func (d *dumper) times(k *checker.Check, state *checker.State) {
	d.line("   Delay loop = %s", micro(k.Delay))
	d.line("   Warmup = %s", micro(k.Warmup))
	d.line("   Retries = %d", k.Retry)

	if k.Retry > 0 {
		failures := state.Failures
		if !state.HasRun {
			failures = k.Retry // the first failure is enough
		}
		d.line("   Delay before retry = %s", micro(k.RetryDelay))
		d.line("   Retries iterations = %d", failures)
	}

	_, again := config.DefaultRetry(k.Kind, 0)
	d.line("   Default delay before retry = %s", micro(again))
}

func (d *dumper) endpoint(c *checker.Check) {
	d.line("   Connection")
	d.line("     Dest = %s", pair(c.Addr))

	if c.Bind.IsValid() {
		d.line("     Bind to = %s", pair(c.Bind))
	}
	if c.Interface != "" {
		d.line("     Bind i/f = %s", c.Interface)
	}
	if c.Mark != 0 {
		d.line("     Mark = %d", c.Mark)
	}

	d.line("     Timeout = %s", seconds(c.Timeout))
}

// kind writes the settings that are specific to the check's kind.
func (d *dumper) kind(k *checker.Check, c *config.Config, block config.CheckBlock) {
	switch {
	case k.SMTP != nil:
		d.line("   helo = %s", k.SMTP.Name())
	case k.Misc != nil:
		script := syntax.Script{Command: k.Misc.Command}
		d.line("   script = %s", script.Quoted())
		d.line("   timeout = %d", block.MiscTimeout/time.Second)
		d.line("   dynamic = %s", choose(k.Misc.Dynamic, "YES", "NO"))
		d.line("   uid:gid = %s", ids(k.Misc.User, k.Misc.Group, &c.Global))
	case k.DNS != nil:
		d.line("   Type = %s", k.DNS.Type)
		d.line("   Name = %s", strings.TrimSuffix(k.DNS.Name, "."))
	case k.UDP != nil:
		d.udp(k.UDP)
	case k.File != nil:
		d.line("     Tracked file = %s", fileName(c, k.File.Path))
		d.line("     Reloaded = No")
	case k.BFD != nil:
		d.line("   Name = %s", k.BFD.Name)
		d.line("   Alpha is %s", onOff(k.StartDown))
	}
}

func (d *dumper) udp(u *checker.UDP) {
	if len(u.Payload) > 0 {
		d.line("   Payload len = %d", len(u.Payload))
	} else {
		d.line("   Payload specified = no")
	}

	d.line("   Require reply = %s", choose(u.Require, "yes", "no"))

	if u.Require {
		d.line("     Min reply length = %d", u.MinReply)
		d.line("     Max reply length = %d", u.MaxReply)
		d.line("     Reply data len = %d", len(u.Reply))

		if len(u.Reply) > 0 {
			d.line("     Reply data mask = %s",
				choose(slices.ContainsFunc(u.ReplyMask, func(b byte) bool { return b != 0xff }), "yes", "no"))
		}
	}
}

func (d *dumper) http(c *checker.Check, host string) {
	h := c.HTTP
	d.line("   Keepalive method = %s, http protocol %s", c.Kind, h.Version)

	if host != "" {
		d.line("   Virtualhost = %s", host)
	}

	d.line("   Enable SNI %s", choose(h.SNI, "set", "unset"))
	d.line("   Fast recovery %s", choose(h.FastRecovery, "set", "unset"))

	for i := range h.URLs {
		d.url(&h.URLs[i])
	}
}

func (d *dumper) url(u *checker.URL) {
	d.line("   Checked url = %s", u.Path)
	if u.Digest != "" {
		d.line("     digest = %s", u.Digest)
	}

	d.line("     HTTP Status Code(s)")

	status := u.Status
	if len(status) == 0 {
		status = []checker.StatusRange{{From: 200, To: 299}}
	}

	for _, s := range status {
		d.line("       %s", choose(s.From == s.To, fmt.Sprint(s.From), fmt.Sprintf("%d-%d", s.From, s.To)))
	}

	if u.VirtualHost != "" {
		d.line("     Virtual host = %s", u.VirtualHost)
	}

	if r := u.Regex; r != nil {
		d.line("     Regex = \"%s\"", r.Pattern)
		if r.Not {
			d.line("     Regex no match")
		}

		if r.MaxOffset > 0 {
			d.line("     Regex min offset = %d, max_offset = %d", r.MinOffset, r.MaxOffset)
		} else if r.MinOffset > 0 {
			d.line("     Regex min offset = %d", r.MinOffset)
		}
	}
}

// micro formats a duration in microseconds, as the dump shows the times of checks.
func micro(t time.Duration) string { return fmt.Sprintf("%d us", t.Microseconds()) }
