package snmp

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// globalTables returns KEEPALIVED-MIB's group "global".
func globalTables(c *config.Config, version string) []*agentx.Table {
	g := &c.Global
	server, _ := netip.ParseAddrPort(g.SMTPHost) // a name has no address

	var timeout time.Duration
	if g.SMTPHost != "" {
		timeout = g.SMTPTimeout
	}

	alert := func(on *bool) agentx.Value {
		if on == nil {
			return agentx.Integer(3) // unset
		}
		return agentx.Truth(*on)
	}

	flush := map[config.FlushOnStop]int{config.FlushServers: 1, config.FlushNothing: 2, config.FlushServices: 3}
	return []*agentx.Table{
		agentx.Scalars(globalOID, agentx.Row{
			1:  agentx.String("Drover " + version),
			2:  agentx.String(c.Written(g.RouterID)),
			4:  agentx.Truth(g.SNMP.Traps),
			5:  agentx.Integer(1), // linkBeat: netlink
			6:  agentx.Truth(g.Flush),
			7:  agentx.Truth(true), // ipvs64BitStats
			8:  agentx.String(g.Process.Namespace),
			9:  agentx.Truth(false), // dbusEnabled
			10: agentx.Truth(c.VRRP.Defaults.DynamicInterfaces),
			11: agentx.Integer(flush[g.FlushOnStop]),
			12: agentx.Truth(c.VRRP.Defaults.ChecksumAsV2),
		}),
		agentx.Scalars(globalOID.Child(3), agentx.Row{ // mail
			1:  addressType(server.Addr()),
			2:  agentx.Address(cmp.Or(server.Addr(), netip.IPv4Unspecified())),
			3:  seconds(timeout),
			4:  optional(g.EmailFrom),
			6:  agentx.Gauge(server.Port()),
			7:  agentx.Truth(!g.NoEmailFaults),
			8:  alert(g.SMTPAlert),
			9:  alert(g.SMTPAlertVRRP),
			10: alert(g.SMTPAlertChecker),
		}),
		addEach(entry(globalOID, 3, 5), nil, g.NotificationEmail, func(to *string) agentx.Row {
			return agentx.Row{2: agentx.String(*to)}
		}),
	}
}

// lvsSettings returns the groups lvsSyncDaemon and lvsTimeouts.
func lvsSettings(g *config.Global) []*agentx.Table {
	daemon := agentx.Row{1: agentx.Truth(false)}
	if s := g.Sync; s != nil {
		d := &s.Daemon
		daemon = agentx.Row{
			1: agentx.Truth(true),
			2: agentx.String(d.Interface),
			3: optional(s.Instance),
			4: agentx.Integer(d.SyncID),
			5: agentx.Integer(d.MaxLen),
			6: agentx.Integer(d.Port),
			7: agentx.Integer(d.TTL),
			8: addressType(d.Group).If(d.Group.IsValid()),
			9: agentx.Address(d.Group),
		}
	}

	t := &g.Timeouts
	return []*agentx.Table{
		agentx.Scalars(checkOID.Child(6), daemon),
		agentx.Scalars(checkOID.Child(7), agentx.Row{
			1: agentx.Integer(int(t.TCP.Seconds())).If(t.TCP > 0),
			2: agentx.Integer(int(t.TCPFin.Seconds())).If(t.TCPFin > 0),
			3: agentx.Integer(int(t.UDP.Seconds())).If(t.UDP > 0),
		}),
	}
}
