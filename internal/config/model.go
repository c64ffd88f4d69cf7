package config

import (
	"net/netip"
	"reflect"
	"time"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Config is the content of a keepalived.conf, with defaults, inheritance and limits applied.
type Config struct {
	File           string // the file that was read first
	Global         Global
	VirtualServers []VirtualServer
	Groups         []Group        // all groups in the file, including unused ones
	Local          []LocalAddress // the local addresses in use that no VRRP instance and no static_ipaddress lists
	VRRP           vrrpconf.VRRP
	BFD            []BFD
	Files          []InitFile      // track files to create when the director starts
	Drover         Drover          // Drover's own settings
	LeftOut        []parse.LeftOut // servers, checks and trackers in the file that can never work

	parts          []*Part              // that it was loaded with
	settings       map[reflect.Type]any // see Get
	written        map[string]string    // see Written
	pitfalls       []Pitfall
	corrected      parse.NewEffects // see vrrpconf.Result.Corrected
	newEffects     []parse.NewEffect
	lacksInterface bool // Load has warned of a missing interface

	Redacted bool // set by Masked: its text and JSON hide the secrets in commands and URLs
}

// An InitFile is the init_file setting of a track_file: the number to write into the file at startup.
type InitFile struct {
	Path      string
	Number    int
	Overwrite bool // write it even if the file exists
}

// A VirtualServer is a virtual_server block: one service, or with a virtual_server_group several, and the
// pool of real servers behind them.
type VirtualServer struct {
	At       syntax.Position
	Name     string           // as keepalived writes it: "[192.0.2.1]:tcp:80", "FWM 5", "[group]:tcp"
	Group    string           // of a virtual_server_group, or empty
	Services []lvs.ServiceKey // what the pool serves, in the file's order
	// Template holds the services' Scheduler, Flags, Timeout, Netmask, PrefixLen, PE and Local. Its key is unused.
	Template   lvs.Service
	LocalGroup string // laddr_group_name, or empty
	SNMPName   string

	Restricted bool // it has allow lines, so it serves only the clients in Allow (Drover's own)
	Allow      []netip.Prefix

	ClientCheck *ClientCheck // Drover's own; nil without client_check

	RealServers []RealServer
	Sorry       *RealServer // sorry_server
	SorryWeight bool        // sorry_server_inhibit: the sorry server is set to weight 0 instead of removed

	Alpha      bool
	Omega      bool
	Quorum     int // sum of weights, at least 1
	Hysteresis int
	// QuorumPercent and HysteresisPercent replace Quorum and Hysteresis if they are not 0. They are percentages of the
	// pool's configured weight, and are Drover's own.
	QuorumPercent, HysteresisPercent int

	QuorumUp, QuorumDown *syntax.Script
	HASuspend            bool
	SMTPAlert            bool
	WeightByLoad         bool // weights follow the agents' load reports (Drover's own)
	Announced            bool // BGP announces one of its VIPs, so all directors serve it at once

	Discover []*Template // the blocks that add servers to it
	patterns []pattern

	SchedulerOpen bool // it has no lvs_sched, so a part may choose one: see Builder.ChoosesScheduler

	raw virtualRaw
}

// virtualRaw holds a virtual server's settings as the file has them, for dumps. The rest of the model has the effective
// values.
type virtualRaw struct {
	settings // what the servers' checks inherit
	method   method
	protocol lvs.Protocol
	family   lvs.Family // 0: not known, or both
	inhibit  bool
	weight   int
	head     string // the text before its brace
}

// A RealServer is a real_server block, or a sorry server.
type RealServer struct {
	At          syntax.Position
	Name        string // as keepalived writes it: "[192.0.2.11]:tcp:80"
	Destination lvs.Destination
	Inhibit     bool           // inhibit_on_failure: a failed server gets weight 0 instead of being removed
	SlowStart   time.Duration  // the time over which a recovered server's weight ramps up (Drover's own)
	Found       string         // the discover block that has added it; empty if the file names it
	Listed      netip.AddrPort // of a found server: its Found.Addr
	Leaving     bool           // likewise: its Found.Leaving
	SNMPName    string

	Checks []checker.Check
	// ViaMark is the firewall mark of the checks that go through the VIP (check_via), or 0 if none does.
	ViaMark              uint32
	NotifyUp, NotifyDown *syntax.Script
	SMTPAlert            bool

	raw realRaw
}

// realRaw holds a real server's settings as the file has them, for dumps.
type realRaw struct {
	settings // what the checks inherit
	checks   []CheckBlock
}

// Global holds the settings of the global_defs block.
type Global struct {
	RouterID          string
	NotificationEmail []string
	EmailFrom         string
	SMTPHost          string // host:port, or empty
	SMTPHelo          string
	SMTPTimeout       time.Duration // smtp_connect_timeout
	SMTPAlert         *bool         // smtp_alert: the default for all alerts; nil: not set
	SMTPAlertChecker  *bool
	SMTPAlertVRRP     *bool
	SNMP              SNMP
	NoEmailFaults     bool

	ScriptUser, ScriptGroup string
	ScriptSecurity          bool // enable_script_security

	NotifyFIFO     *FIFO // for all events
	LVSNotifyFIFO  *FIFO // for events of virtual and real servers
	VRRPNotifyFIFO *FIFO

	Flush       bool // lvs_flush: all services are removed at start
	FlushOnStop FlushOnStop
	Timeouts    lvs.Timeouts // lvs_timeouts; zero if not set

	Sync *SyncDaemon // lvs_sync_daemon, or nil

	LogAllFailures bool          // checker_log_all_failures
	StartupDelay   time.Duration // vrrp_startup_delay

	NotifyAtStart   bool // rs_init_notifies
	RestateOnReload bool // fifo_write_vrrp_states_on_reload
	Process         Process
}

// A FIFO is a named pipe that events are written to, with an optional script that reads it.
type FIFO struct {
	Path   string
	User   string // its owner; empty: the script's user, or script_user
	Group  string
	Script *syntax.Script
}

// FlushOnStop is the setting lvs_flush_on_stop [VS]: what the director removes when it stops.
type FlushOnStop int

const (
	FlushNothing  FlushOnStop = iota // Drover's default: traffic goes on without the daemon
	FlushServers                     // lvs_flush_on_stop: virtual and real servers
	FlushServices                    // lvs_flush_on_stop VS: virtual servers, their connections go with them
)

// Drover holds the block `drover { ... }` of keepalived.conf: director settings that keepalived does not have. Get
// returns the settings of the parts.
type Drover struct {
	MassFailureGuard  int    // percent of all servers that must fail at once for the guard to act; 0: off
	MetricsAddress    string // host:port on loopback, or empty
	NoProbes          bool   // the director sends no probes for its verdict
	MetricsCompatible bool   // the metrics also have the names of other exporters
	Access            []Access
	Webhooks          []Webhook
	Alerts            string   // AlertIncidents or AlertEvents; empty: it depends on the receiver
	DataPath          string   // "bpf" or "ip_vs"; empty: chosen automatically
	Interfaces        []string // to attach the data path to; empty: chosen automatically
	VLANXDP           bool     // the data path uses XDP on cards with VLANs
	KeyFiles          []string // that the parts read
}

// The values of Drover.Alerts: what mail and web hooks get.
const (
	AlertIncidents = "incidents"
	AlertEvents    = "events"
)

// A Webhook is a URL that events are sent to over HTTP.
type Webhook struct {
	At     syntax.Position
	URL    string
	Kind   string // "generic", "dingtalk", "wecom", "feishu"
	Secret string // the signing secret for DingTalk and Feishu, or empty
}
