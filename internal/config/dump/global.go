package dump

import (
	"net"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

var flushNames = map[config.FlushOnStop]string{
	config.FlushNothing:  "disabled",
	config.FlushServers:  "full",
	config.FlushServices: "VS",
}

// global writes the settings of global_defs that apply to Drover.
func (d *dumper) global(c *config.Config) {
	g := &c.Global
	d.line("------< Global definitions >------")

	if name := g.Process.Instance; name != "" {
		d.line(" Instance name = %s", name)
	}

	d.line(" Router ID = %s", g.RouterID)
	d.mail(g)
	d.line(" Checkers log all failures = %v", g.LogAllFailures)

	if g.Process.DumpsByNames {
		d.line(" Use instance name in data dumps")
	}

	if t := g.Process.Startup; t.Script != nil {
		d.line(" Startup script = %s, uid:gid %s, timeout %.0f",
			t.Script.Quoted(), ids(t.Script.User, t.Script.Group, g), t.Timeout().Seconds())
	}

	if t := g.Process.Shutdown; t.Script != nil {
		d.line(" Shutdown script = %s, uid:gid %s timeout %.0f",
			t.Script.Quoted(), ids(t.Script.User, t.Script.Group, g), t.Timeout().Seconds())
	}

	d.line(" Dynamic interfaces = %v", c.VRRP.Defaults.DynamicInterfaces)
	if g.NoEmailFaults {
		d.line(" Send emails for fault transitions = off")
	}

	for _, t := range []struct {
		name string
		time.Duration
	}{{"TCP", g.Timeouts.TCP}, {"TCP FIN", g.Timeouts.TCPFin}, {"TCP", g.Timeouts.UDP}} { // keepalived labels the UDP timeout "TCP"
		if t.Duration > 0 {
			d.line(" LVS %s timeout = %.0f", t.name, t.Seconds())
		}
	}

	d.syncDaemon(g.Sync)
	d.line(" LVS flush = %v", g.Flush)
	d.line(" LVS flush on stop = %s",
		flushNames[g.FlushOnStop])
	d.fifo("Global", g.NotifyFIFO, g)
	d.fifo("VRRP", g.VRRPNotifyFIFO, g)
	d.fifo("LVS", g.LVSNotifyFIFO, g)
	d.vrrpDefaults(&c.VRRP.Defaults)
	d.line(" Script security %s", choose(g.ScriptSecurity, "enabled", "disabled"))
	d.line(" Default script uid:gid %s", ids("", "", g))

	if g.StartupDelay > 0 {
		d.line(" vrrp_startup_delay = %g", g.StartupDelay.Seconds())
	}
	if c.VRRP.Defaults.LogUnknownVRIDs {
		d.line(" log_unknown_vrids")
	}
}

func (d *dumper) mail(g *config.Global) {
	if host, port, err := net.SplitHostPort(g.SMTPHost); err == nil {
		d.line(" Smtp server = %s", host)
		d.line(" Smtp server port = %s", port)
	}

	if g.SMTPHelo != "" {
		d.line(" Smtp HELO name = %s", g.SMTPHelo)
	}
	if g.SMTPHost != "" || g.SMTPTimeout != config.DefaultSMTPTimeout {
		d.line(" Smtp server connection timeout = %.0f", g.SMTPTimeout.Seconds())
	}

	if g.EmailFrom != "" {
		d.line(" Email notification from = %s", g.EmailFrom)
		d.line(" Email notification to:")
		for _, to := range g.NotificationEmail {
			d.line("   %s", to)
		}
	}

	for _, alert := range []struct {
		name string
		on   *bool
	}{{"smtp_alert", g.SMTPAlert}, {"smtp_alert_vrrp", g.SMTPAlertVRRP}, {"smtp_alert_checker", g.SMTPAlertChecker}} {
		text := "unset"
		if alert.on != nil {
			text = strings.ToLower(onOff(*alert.on))
		}
		d.line(" Default %s = %s", alert.name, text)
	}
}

// syncDaemon writes lvs_sync_daemon.
func (d *dumper) syncDaemon(s *config.SyncDaemon) {
	if s == nil || s.Instance == "" {
		return // keepalived has none without an instance
	}

	d.line(" LVS syncd vrrp instance = %s", s.Instance)
	d.line(" LVS syncd interface = %s", s.Daemon.Interface)
	d.line(" LVS syncd syncid = %d", s.Daemon.SyncID)

	if s.Daemon.MaxLen > 0 {
		d.line(" LVS syncd maxlen = %d", s.Daemon.MaxLen)
	}
	if s.Daemon.Group.IsValid() {
		d.line(" LVS mcast group %s", s.Daemon.Group)
	}
	if s.Daemon.Port > 0 {
		d.line(" LVS syncd mcast port = %d", s.Daemon.Port)
	}
	if s.Daemon.TTL > 0 {
		d.line(" LVS syncd mcast ttl = %d", s.Daemon.TTL)
	}
}

func (d *dumper) fifo(name string, f *config.FIFO, g *config.Global) {
	if f == nil {
		return
	}
	d.line(" %s notify fifo = %s, uid:gid %s", name, f.Path, ids(f.User, f.Group, g))
	d.script(" "+name+" notify fifo script", f.Script, g)
}

func (d *dumper) vrrpDefaults(v *vrrpconf.VRRPDefaults) {
	d.line(" VRRP notify priority changes = %v", v.NotifyPriority)
	d.line(" VRRP IPv4 mcast group = %s", v.Multicast4)
	d.line(" VRRP IPv6 mcast group = %s", v.Multicast6)
	d.line(" Gratuitous ARP delay = %.0f", v.GARP.Delay.Seconds())
	d.line(" Gratuitous ARP repeat = %d", v.GARP.Repeat)
	d.line(" Gratuitous ARP refresh timer = %.0f", v.GARP.Refresh.Seconds())
	d.line(" Gratuitous ARP refresh repeat = %d", v.GARP.RefreshRepeat)
	d.line(" Gratuitous ARP lower priority delay = %.0f", v.GARP.LowerDelay.Seconds())
	d.line(" Gratuitous ARP lower priority repeat = %d", v.GARP.LowerRepeat)
	d.line(" Num adverts before down = %d", v.DownTimerAdverts)
	d.line(" Gratuitous ARP for each secondary %s = %.0fs",
		choose(v.GARP.ExtraAll, "i/f", "VMAC"), v.GARP.ExtraInterface.Seconds())
	d.line(" Send advert after receive lower priority advert = %v", !v.LowerPrioNoAdvert)
	d.line(" Send advert after receive higher priority advert = %v", v.HigherPrioSend)
	d.line(" Gratuitous ARP interval = %s", seconds(v.GARPInterval))
	d.line(" Gratuitous NA interval = %s", seconds(v.GNAInterval))
	d.line(" VRRP default protocol version = %d", v.Version)
	d.line(" VRRP check unicast_src = %v", v.CheckUnicastSource)
	d.line(" VRRP skip check advert addresses = %v", v.SkipCheckAddr)
	d.line(" VRRP strict mode = %v", v.Strict)
}
