package config

import (
	"net"
	"os"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// DefaultSMTPTimeout is the default of smtp_connect_timeout.
const DefaultSMTPTimeout = 30 * time.Second

func defaultGlobal() Global {
	host, _ := os.Hostname()
	return Global{RouterID: host, SMTPTimeout: DefaultSMTPTimeout}
}

func global(b *Builder) *Global { return &b.Config.Global }

var globalBlock = &blockKind{name: "global_defs", rows: []row{
	{"router_id", Acted, "name of this director in alerts", storeText(func(b *Builder) *string { return &global(b).RouterID })},
	{"notification_email", Acted, "", func(b *Builder, s *syntax.Statement) {
		list := b.wordsOf(s)
		if len(list) == 0 {
			b.Warn(s.At, s.Keyword(), "it has no address")
		}
		global(b).NotificationEmail = append(global(b).NotificationEmail, list...)
	}},
	{"notification_email_from", Acted, "", storeText(func(b *Builder) *string { return &global(b).EmailFrom })},
	{"smtp_server", Acted, "", (*Builder).readSMTPServer},
	{"smtp_helo_name", Acted, "", func(b *Builder, s *syntax.Statement) {
		if len(s.Words) > 1 { // keepalived says nothing of a missing name
			global(b).SMTPHelo = s.Words[1]
		}
	}},
	{"smtp_connect_timeout", Acted, "", storeTime(time.Millisecond, maxTimer, func(b *Builder) *time.Duration { return &global(b).SMTPTimeout })},
	{"smtp_alert", Acted, "", storeOptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlert })},
	{"smtp_alert_checker", Acted, "", storeOptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlertChecker })},
	{"smtp_alert_vrrp", Acted, "", storeOptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlertVRRP })},
	{"no_email_faults", Acted, "", StoreBool(func(b *Builder) *bool { return &global(b).NoEmailFaults })},
	{"no_checker_emails", Acted, "always in effect: mail reports servers, not their single checks", since("0.4.0",
		"mail about real and virtual servers is sent, as in keepalived; smtp_alert_checker off stops it", func(b *Builder, s *syntax.Statement) { b.boolean(s) })},
	{"script_user", Acted, "USER [GROUP] for scripts that name no user", func(b *Builder, s *syntax.Statement) {
		user, group := b.Text(s), ""
		if len(s.Words) > 2 {
			group = s.Words[2]
		}
		if b.userExists(s, user, group) {
			global(b).ScriptUser, global(b).ScriptGroup = user, group
		}
	}},
	{"enable_script_security", Acted, "root runs no script that other users could change", func(b *Builder, _ *syntax.Statement) { global(b).ScriptSecurity = true }},
	{"use_symlink_paths", Noted, "the security check always covers both a link and its target", nil},
	{"checker_log_all_failures", Acted, "", StoreBool(func(b *Builder) *bool { return &global(b).LogAllFailures })},
	{"lvs_flush", Acted, "all services are removed when the director starts", func(b *Builder, _ *syntax.Statement) { global(b).Flush = true }},
	{"lvs_flush_on_stop lvs_flush_onstop", Acted, "without it, services stay and go on forwarding when the director stops", (*Builder).readFlushOnStop},
	{"lvs_timeouts", Acted, "", (*Builder).readTimeouts},
	{"lvs_sync_daemon lvs_sync_daemon_interface", Acted, "INTERFACE [inst VRRP_INSTANCE] [id N] [maxlen N] [port N] [ttl N] [group ADDRESS]", (*Builder).readSyncDaemon},
	{"notify_fifo", Acted, "", fifo(func(b *Builder) **FIFO { return &global(b).NotifyFIFO })},
	{"lvs_notify_fifo", Acted, "", fifo(func(b *Builder) **FIFO { return &global(b).LVSNotifyFIFO })},
	{"vrrp_notify_fifo", Acted, "", fifo(func(b *Builder) **FIFO { return &global(b).VRRPNotifyFIFO })},
	{"notify_fifo_script", Acted, "", fifoScript(func(b *Builder) **FIFO { return &global(b).NotifyFIFO })},
	{"lvs_notify_fifo_script", Acted, "", fifoScript(func(b *Builder) **FIFO { return &global(b).LVSNotifyFIFO })},
	{"vrrp_notify_fifo_script", Acted, "", fifoScript(func(b *Builder) **FIFO { return &global(b).VRRPNotifyFIFO })},
	{"rs_init_notifies", Acted, "notify_up and the FIFOs also report servers that start up", since("0.4.0",
		"each start runs notify_up for the servers that are up, and writes them to the FIFOs", StoreBool(func(b *Builder) *bool { return &global(b).NotifyAtStart }))},
	{"fifo_write_vrrp_states_on_reload", Acted, "of sync groups, and of instances that are not MASTER", since("0.4.0",
		"each reload writes the states of VRRP to the FIFOs again", setTrue(func(b *Builder) *bool { return &global(b).RestateOnReload }))},
	{"process_names process_name lvs_process_name vrrp_process_name checker_process_name bfd_process_name", Noted, "there is one process", nil},
	{"tmp_config_directory config_save_dir", Noted, "the file is read only once, so no copy is needed", nil},
	{"lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force " +
		"process_monitor_rcv_bufs process_monitor_rcv_bufs_force", Noted, "no netlink is used for it", nil},
	{"enable_dbus dbus_service_name dbus_no_interface_name", Noted, "use the API over a Unix socket instead of D-Bus", nil},
	{"nftables_ipvs nftables_ipvs_priority nftables_ipvs_start_fwmark", Noted, "Drover sets firewall marks itself: see drover mark", nil},
	{"max_auto_priority min_auto_priority_delay", Noted, "it applies only to keepalived's own processes", nil},
	{"set_supplementary_groups", Noted, "a script has its user's groups in any case", nil},
	{"reload_time_file reload_repeat reload_check_config reload_file random_seed state_dump_file stats_dump_file json_dump_file " +
		"json_version disable_local_igmp iproute_etc_dir iproute_usr_dir include_check", Noted, "it applies only to keepalived's own processes", nil},
	{"instance net_namespace net_namespace_ipvs use_pid_dir child_wait_time", Noted, "it belongs outside of global_defs", nil},
}, more: []*blockKind{processGlobals, vrrpGlobals, snmpGlobals}}

func (b *Builder) readSMTPServer(s *syntax.Statement) {
	host := b.Text(s)
	if host == "" {
		return
	}
	port := 25
	if len(s.Words) > 2 {
		var ok bool
		if port, ok = b.NumberIn(s, s.Words[2], 1, 65535); !ok {
			return
		}
	}
	if a, ok := ParseAddress(host); ok {
		host = a.String()
	}
	global(b).SMTPHost = net.JoinHostPort(host, strconv.Itoa(port))
}

func (b *Builder) readFlushOnStop(s *syntax.Statement) {
	global(b).FlushOnStop = FlushServers
	if len(s.Words) > 1 {
		if s.Words[1] != "VS" {
			b.Errorf(s, "%q: expected VS, or nothing", s.Words[1])
			return
		}
		global(b).FlushOnStop = FlushServices
	}
}

func (b *Builder) readTimeouts(s *syntax.Statement) {
	t := &global(b).Timeouts
	if len(s.Words) < 2 {
		b.Errorf(s, "expected tcp, tcpfin or udp, each with seconds")
	}
	for i := 1; i < len(s.Words); i += 2 {
		at := map[string]*time.Duration{"tcp": &t.TCP, "tcpfin": &t.TCPFin, "udp": &t.UDP}[s.Words[i]]
		if at == nil || i+1 == len(s.Words) {
			b.Errorf(s, "expected tcp, tcpfin or udp, each with seconds")
			return
		}
		if n, ok := b.NumberIn(s, s.Words[i+1], 0, 31*24*3600); ok {
			*at = time.Duration(n) * time.Second
		}
	}
}

func fifo(at func(*Builder) **FIFO) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		path := b.Text(s)
		var user, group string
		if len(s.Words) > 2 {
			user = s.Words[2]
		}
		if len(s.Words) > 3 {
			group = s.Words[3]
		}
		switch {
		case path == "":
		case pipe(b, at).Path != "":
			b.Errorf(s, "it is already set: this one is ignored")
		default:
			pipe(b, at).Path = path
			if b.userExists(s, user, group) {
				pipe(b, at).User, pipe(b, at).Group = user, group
			}
		}
	}
}

func fifoScript(at func(*Builder) **FIFO) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if script := b.script(s); script != nil && b.userExists(s, script.User, script.Group) {
			pipe(b, at).Script = script
		}
	}
}

func pipe(b *Builder, at func(*Builder) **FIFO) *FIFO {
	if *at(b) == nil {
		*at(b) = &FIFO{}
	}
	return *at(b)
}
