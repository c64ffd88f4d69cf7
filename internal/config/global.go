package config

import (
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// DefaultSMTPTimeout is the default of smtp_connect_timeout.
const DefaultSMTPTimeout = 30 * time.Second

func defaultGlobal() Global {
	host, _ := os.Hostname()
	return Global{RouterID: host, SMTPTimeout: DefaultSMTPTimeout}
}

func global(b *Builder) *Global { return &b.Config.Global }

var globalKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("router_id", "name of this director in alerts",
		parse.Text(func(b *Builder) *string { return &global(b).RouterID })),
	parse.Row("notification_email", "", func(b *Builder, s *syntax.Statement) {
		list := b.ListedWords(s)
		if len(list) == 0 {
			b.Warn(s.At, s.Keyword(), "it has no address")
		}
		global(b).NotificationEmail = append(global(b).NotificationEmail, list...)
	}),
	parse.Row("notification_email_from", "", parse.Text(func(b *Builder) *string { return &global(b).EmailFrom })),
	parse.Row("smtp_server", "", (*Builder).readSMTPServer),
	parse.Row("smtp_helo_name", "", func(b *Builder, s *syntax.Statement) {
		if len(s.Words) > 1 { // keepalived says nothing of a missing name
			global(b).SMTPHelo = s.Words[1]
		}
	}),
	parse.Row("smtp_connect_timeout", "",
		parse.Duration(time.Millisecond, parse.MaxTimer, func(b *Builder) *time.Duration {
			return &global(b).SMTPTimeout
		})),
	parse.Row("smtp_alert", "", parse.OptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlert })),
	parse.Row("smtp_alert_checker", "",
		parse.OptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlertChecker })),
	parse.Row("smtp_alert_vrrp", "", parse.OptionalBool(func(b *Builder) **bool { return &global(b).SMTPAlertVRRP })),
	parse.Row("no_email_faults", "", parse.Bool(func(b *Builder) *bool { return &global(b).NoEmailFaults })),
	parse.Row("no_checker_emails", "always in effect: mail reports servers, not their single checks",
		parse.Since("0.4.0", "mail about real and virtual servers is sent, as in keepalived; smtp_alert_checker off stops it",
			func(b *Builder, s *syntax.Statement) {
				b.Boolean(s)
			})),
	parse.Row("script_user", "USER [GROUP] for scripts that name no user", func(b *Builder, s *syntax.Statement) {
		user := b.Text(s)
		group := ""
		if len(s.Words) > 2 {
			group = s.Words[2]
		}
		if b.UserExists(s, user, group) {
			global(b).ScriptUser, global(b).ScriptGroup = user, group
		}
	}),
	parse.Row("enable_script_security", "root runs no script that other users could change",
		func(b *Builder, _ *syntax.Statement) {
			global(b).ScriptSecurity = true
		}),
	parse.Ignored[Builder]("use_symlink_paths", "the security check always covers both a link and its target"),
	parse.Row("checker_log_all_failures", "", parse.Bool(func(b *Builder) *bool { return &global(b).LogAllFailures })),
	parse.Row("lvs_flush", "all services are removed when the director starts", func(b *Builder, _ *syntax.Statement) {
		global(b).Flush = true
	}),
	parse.Row("lvs_flush_on_stop lvs_flush_onstop",
		"without it, services stay and go on forwarding when the director stops",
		(*Builder).readFlushOnStop),
	parse.Row("lvs_timeouts", "", (*Builder).readTimeouts),
	parse.Row("lvs_sync_daemon lvs_sync_daemon_interface",
		"INTERFACE [inst VRRP_INSTANCE] [id N] [maxlen N] [port N] [ttl N] [group ADDRESS]",
		(*Builder).readSyncDaemon),
	parse.Row("notify_fifo", "", fifo(func(b *Builder) **FIFO { return &global(b).NotifyFIFO })),
	parse.Row("lvs_notify_fifo", "", fifo(func(b *Builder) **FIFO { return &global(b).LVSNotifyFIFO })),
	parse.Row("vrrp_notify_fifo", "", fifo(func(b *Builder) **FIFO { return &global(b).VRRPNotifyFIFO })),
	parse.Row("notify_fifo_script", "", fifoScript(func(b *Builder) **FIFO { return &global(b).NotifyFIFO })),
	parse.Row("lvs_notify_fifo_script", "", fifoScript(func(b *Builder) **FIFO { return &global(b).LVSNotifyFIFO })),
	parse.Row("vrrp_notify_fifo_script", "", fifoScript(func(b *Builder) **FIFO { return &global(b).VRRPNotifyFIFO })),
	parse.Row("rs_init_notifies", "notify_up and the FIFOs also report servers that start up",
		parse.Since("0.4.0", "each start runs notify_up for the servers that are up, and writes them to the FIFOs",
			parse.Bool(func(b *Builder) *bool { return &global(b).NotifyAtStart }))),
	parse.Row("fifo_write_vrrp_states_on_reload", "writes the states of sync groups, and of instances that are not MASTER",
		parse.Since("0.4.0", "each reload writes the states of VRRP to the FIFOs again",
			parse.Flag(func(b *Builder) *bool { return &global(b).RestateOnReload }))),
	parse.Ignored[Builder]("process_names process_name lvs_process_name vrrp_process_name checker_process_name "+
		"bfd_process_name",
		"there is one process"),
	parse.Ignored[Builder]("tmp_config_directory config_save_dir", "the file is read only once, so no copy is needed"),
	parse.Ignored[Builder]("lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs "+
		"lvs_netlink_monitor_rcv_bufs_force process_monitor_rcv_bufs "+
		"process_monitor_rcv_bufs_force",
		"no netlink is used for it"),
	parse.Ignored[Builder]("enable_dbus dbus_service_name dbus_no_interface_name",
		"use the API over a Unix socket instead of D-Bus"),
	parse.Ignored[Builder]("nftables_ipvs nftables_ipvs_priority nftables_ipvs_start_fwmark",
		"Drover sets firewall marks itself: see drover mark"),
	parse.Ignored[Builder]("max_auto_priority min_auto_priority_delay", "it applies only to keepalived's own processes"),
	parse.Ignored[Builder]("set_supplementary_groups", "a script has its user's groups in any case"),
	parse.Ignored[Builder]("reload_time_file reload_repeat reload_check_config reload_file random_seed "+
		"state_dump_file stats_dump_file json_dump_file json_version disable_local_igmp "+
		"iproute_etc_dir iproute_usr_dir include_check",
		"it applies only to keepalived's own processes"),
	parse.Ignored[Builder]("instance net_namespace net_namespace_ipvs use_pid_dir child_wait_time",
		"it belongs outside of global_defs"),
}, processGlobals, vrrpGlobals, snmpGlobals)

func (b *Builder) readSMTPServer(s *syntax.Statement) {
	host := b.Text(s)
	if host == "" {
		return
	}

	port := 25
	if len(s.Words) > 2 {
		var ok bool
		port, ok = b.NumberIn(s, s.Words[2], 1, 65535)
		if !ok {
			return
		}
	}

	if a, ok := parse.Addr(host); ok {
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
			if b.UserExists(s, user, group) {
				pipe(b, at).User, pipe(b, at).Group = user, group
			}
		}
	}
}

func fifoScript(at func(*Builder) **FIFO) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if script := b.Script(s); script != nil && b.UserExists(s, script.User, script.Group) {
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
