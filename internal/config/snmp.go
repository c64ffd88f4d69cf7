package config

import (
	"cmp"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// SNMP says what the director serves by AgentX.
type SNMP struct {
	VRRP, Checker bool // the two halves of KEEPALIVED-MIB
	RFCv2, RFCv3  bool // the MIBs of RFC 2787 and RFC 6527
	Traps         bool
	Socket        string        // empty: net-snmp's default
	Refresh       time.Duration // how old the counters of servers may be; 0: the default
}

// On reports whether any MIB is served.
func (s *SNMP) On() bool { return s.VRRP || s.Checker || s.RFCv2 || s.RFCv3 }

func enableSNMP(enable func(*SNMP)) readFunc {
	return parse.Since("0.4.0", "the director connects to snmpd, and serves this MIB", func(b *Builder, _ *syntax.Statement) {
		enable(&global(b).SNMP)
	})
}

var snmpGlobals = keyword.Table[Builder]{
	parse.Row("enable_snmp_vrrp enable_snmp_keepalived", "serves the VRRP tables of KEEPALIVED-MIB",
		enableSNMP(func(s *SNMP) {
			s.VRRP = true
		})),
	parse.Row("enable_snmp_checker", "serves the virtual and real servers of KEEPALIVED-MIB", enableSNMP(func(s *SNMP) {
		s.Checker = true
	})),
	parse.Row("enable_snmp_rfcv2", "serves the MIB of RFC 2787", enableSNMP(func(s *SNMP) { s.RFCv2 = true })),
	parse.Row("enable_snmp_rfcv3", "serves the MIB of RFC 6527", enableSNMP(func(s *SNMP) { s.RFCv3 = true })),
	parse.Row("enable_snmp_rfc", "serves the MIBs of RFC 2787 and RFC 6527", enableSNMP(func(s *SNMP) {
		s.RFCv2 = true
		s.RFCv3 = true
	})),
	parse.Row("enable_traps", "",
		parse.Since("0.4.0", "snmpd sends traps for the MIBs that the director serves",
			func(b *Builder, _ *syntax.Statement) {
				global(b).SNMP.Traps = true
			})),
	parse.Row("snmp_socket", "snmpd's agentXSocket: a path, tcp:HOST:PORT or udp:HOST:PORT", (*Builder).readSNMPSocket),
	parse.Row("snmp_vs_stats_update_interval snmp_rs_stats_update_interval",
		"how old the counters may be. The shorter of the two intervals applies to both virtual and real servers",
		func(b *Builder, s *syntax.Statement) {
			if d, ok := b.Timer(s, time.Millisecond, 30*time.Second); ok {
				snmp := &global(b).SNMP
				snmp.Refresh = min(d, cmp.Or(snmp.Refresh, d))
			}
		}),
}

func (b *Builder) readSNMPSocket(s *syntax.Statement) {
	switch socket := &global(b).SNMP.Socket; {
	case len(s.Words) != 2:
		b.Errorf(s, "expected one socket, such as %s", agentx.DefaultSocket)
	case *socket != "":
		b.Errorf(s, "it is already set: this one is ignored")
	default:
		*socket = s.Words[1]
		if _, _, err := agentx.ParseSocket(*socket); err != nil { // keepalived accepts any text
			b.Note(s, err.Error())
		}
	}
}

func (p *Writer) snmp(s *SNMP) {
	p.Value("SNMP VRRP", s.VRRP)
	p.Value("SNMP checker", s.Checker)
	p.Value("SNMP RFCv2", s.RFCv2)
	p.Value("SNMP RFCv3", s.RFCv3)
	p.Value("SNMP traps", s.Traps)
	p.Value("SNMP socket", s.Socket)
}
