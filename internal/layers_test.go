// Package internal_test keeps the layers of the program, as docs/ARCHITECTURE.md draws them.
package internal_test

const module = "github.com/drover-lvs/drover"

// groups are the folders of internal. A package imports only from its own group and from those before it.
var groups = []string{"text", "sys", "lvs", "net", "ipvs", "datapath", "config", "daemon", "cluster", "discovery", "doctor", "proxy", "agent", "director", "console", "load", "deploy", "lab", "cli"}

// A layer is a folder below internal and the layers that it may import. A package belongs to the layer with the
// longest matching path.
type layer struct {
	name string
	uses []string
}

// above stands for every layer that is listed before the one that uses it.
var above = []string{"*"}

// directorPart returns the layers that every part of the director may use, followed by more.
func directorPart(more ...string) []string {
	return append([]string{"text/charset", "text/redact", "sys/sleep", "sys/rtnl", "sys/sysctl", "lvs", "net/control", "config/vrrpconf", "config", "config/dump", "config/parts", "daemon/status", "daemon/problem", "daemon", "cluster"}, more...)
}

// agentPart returns the layers that every part of the agent may use, followed by more.
func agentPart(more ...string) []string {
	return append([]string{"text/progress", "sys/keyring", "sys/process", "sys/rtnl", "sys/script", "sys/sysctl", "net/control", "config", "config/keyword", "daemon", "cluster", "agent/wire"}, more...)
}

// layers are in order: each imports only layers before it, and only those that it lists.
var layers = []layer{
	{"text/lazy", nil},
	{"text/charset", nil},
	{"text/input", []string{"text/charset"}},
	{"text/redact", nil},
	{"text/progress", nil},
	{"text/english", nil},
	{"text/units", nil},
	{"text/glob", nil},
	{"text/prefilter", nil},
	{"text/walltime", nil},
	{"text/shell", nil},

	{"sys/atomicfile", nil},
	{"sys/sleep", nil},
	{"sys/keyring", nil},
	{"sys/ethtool", nil},
	{"sys/loop", nil},
	{"sys/trackfile", nil},
	{"sys/namespace", nil},
	{"sys/process", nil},
	{"sys/rtnl", nil},
	{"sys/sysctl", nil},
	{"sys/priority", nil},
	{"sys/privsep", []string{"sys/atomicfile", "sys/priority"}},
	{"sys/script", []string{"text/charset", "sys/priority"}},

	{"lvs", nil},
	{"lvs/firewall", []string{"lvs"}},
	{"lvs/ipvsadm", []string{"lvs"}},
	{"lvs/schedule", []string{"lvs"}},

	{"net/agentx", nil},
	{"net/vrrp", []string{"text/charset", "sys/sleep", "sys/loop"}},
	{"net/announce", above},
	{"net/connsync", []string{"sys/keyring", "sys/sleep", "lvs"}},
	{"net/syncdaemon", []string{"sys/namespace", "sys/process", "lvs", "lvs/ipvsadm", "net/connsync"}},
	{"net/bgp", []string{"sys/privsep"}},
	{"net/flavor", nil},
	{"net/gtid", nil},
	{"net/sqlconn", nil},
	{"net/checker", []string{"net/sqlconn", "sys/privsep", "text/charset", "text/redact", "sys/trackfile", "sys/script", "sys/rtnl", "lvs"}},
	{"net/control", []string{"text/progress"}},
	{"net/trust", []string{"sys/privsep", "sys/keyring", "sys/atomicfile"}},
	{"net/remote", []string{"sys/atomicfile", "sys/process", "sys/script"}},

	{"ipvs", []string{"sys/atomicfile", "sys/sysctl", "lvs", "net/connsync"}},

	{"datapath/pins", []string{"text/shell", "sys/atomicfile", "sys/ethtool", "sys/namespace", "sys/rtnl", "sys/sysctl", "lvs"}},
	{"datapath/loader", nil},
	{"datapath/nexthop", nil},
	{"datapath/loopback", []string{"sys/rtnl", "sys/sysctl", "datapath/pins"}},
	{"datapath/attach", []string{"datapath/pins", "datapath/nexthop"}},
	{"datapath", []string{"sys/sleep", "text/english", "sys/namespace", "sys/sysctl", "lvs", "lvs/schedule", "datapath/pins", "datapath/loader", "datapath/nexthop", "datapath/loopback", "datapath/attach"}},
	{"datapath/active", []string{"sys/atomicfile", "sys/namespace", "sys/sleep", "lvs", "lvs/ipvsadm", "net/connsync", "ipvs", "datapath/pins", "datapath"}},
	{"datapath/admin", []string{"lvs/firewall", "lvs/ipvsadm", "net/syncdaemon", "datapath/pins", "datapath", "datapath/active"}},
	{"datapath/drain", []string{"lvs", "datapath", "datapath/active"}},
	{"datapath/migrate", []string{"sys/atomicfile", "sys/namespace", "sys/sleep", "lvs", "lvs/ipvsadm", "datapath/pins", "datapath", "datapath/active"}},
	{"datapath/rules", []string{"text/charset", "sys/rtnl", "lvs", "lvs/ipvsadm", "lvs/schedule", "net/control", "datapath", "datapath/active"}},

	{"config/syntax", []string{"text/english", "text/charset"}},
	{"config/keyword", nil},
	{"config/parse", []string{"text/english", "text/charset", "config/keyword"}},
	{"config/vrrpconf", []string{"text/charset", "sys/script", "lvs", "net/vrrp", "config/keyword", "config/parse"}},
	{"config", []string{"text/english", "text/charset", "text/redact", "sys/script", "lvs", "net/agentx", "net/checker", "net/vrrp", "config/keyword", "config/parse", "config/vrrpconf"}},
	{"config/dump", []string{"sys/script", "lvs", "net/checker", "config/vrrpconf", "config"}},
	{"config/configtest", []string{"config"}},
	{"config/parts", []string{"text/english", "text/charset", "lvs", "net/checker", "config/keyword", "config/parse", "config"}},
	{"config/configfile", []string{"sys/sleep", "sys/atomicfile", "text/charset", "text/redact", "net/control", "config/vrrpconf", "config", "config/parts"}},
	{"config/pool", above},

	{"daemon/status", []string{"lvs", "net/checker", "net/vrrp", "config/vrrpconf", "config"}},
	{"daemon/problem", []string{"net/checker", "net/vrrp", "daemon/status"}},
	{"daemon/usage", []string{"sys/rtnl", "daemon/status"}},
	{"daemon/logging", nil},
	{"daemon/audit", []string{"net/control"}},
	{"daemon", []string{"sys/sleep", "sys/script", "net/control", "config", "config/keyword", "daemon/status", "daemon/audit"}},

	{"cluster", above},

	{"discovery", above},

	{"doctor", above},

	{"proxy/message", nil},
	{"proxy/front", []string{"proxy/message"}},
	{"proxy/model", []string{"net/checker", "config", "config/parts"}},
	{"proxy/htpasswd", []string{"sys/privsep", "proxy/model"}},
	{"proxy/route", []string{"proxy/message", "text/english", "text/prefilter", "text/redact", "proxy/model"}},
	{"proxy/proxyconf", []string{"text/english", "net/checker", "config", "config/parts", "config/keyword", "proxy/model", "proxy/route", "proxy/htpasswd"}},
	{"proxy/slots", nil},
	{"proxy/static", []string{"proxy/slots", "sys/privsep", "proxy/model", "proxy/route"}},
	{"proxy/explain", []string{"proxy/static", "proxy/model", "proxy/route", "proxy/proxyconf"}},
	{"proxy/cache", []string{"proxy/message", "proxy/model", "proxy/route"}},
	{"proxy/upstream", []string{"sys/privsep", "sys/sleep", "lvs", "net/checker", "config", "config/pool", "daemon/status", "proxy/model"}},
	{"proxy/convert", []string{"text/charset", "net/checker", "proxy/model", "proxy/route", "proxy/proxyconf", "proxy/htpasswd"}},
	{"proxy/certs", []string{"proxy/message", "sys/privsep", "sys/sleep", "net/trust", "proxy/model", "proxy/route"}},
	{"proxy/tcp", []string{"proxy/slots"}},
	{"proxy/sni", nil},
	{"proxy/spool", []string{"proxy/slots"}},
	{"proxy/fastcgi", []string{"proxy/message"}},
	{"proxy/http1", []string{"proxy/message", "proxy/tcp"}},
	{"proxy/forward", []string{"proxy/message", "sys/privsep", "sys/sleep", "proxy/model", "proxy/route", "proxy/cache", "proxy/upstream", "proxy/http1", "proxy/static", "proxy/slots", "proxy/spool", "proxy/tcp", "proxy/fastcgi", "proxy/htpasswd"}},
	{"proxy/traffic", []string{"sys/privsep", "daemon/status", "proxy/model", "proxy/route", "proxy/forward"}},
	{"proxy", []string{
		"text/charset", "text/english", "text/redact", "sys/atomicfile", "sys/sleep", "lvs", "net/checker", "net/control", "net/trust", "config",
		"config/keyword", "config/parts", "config/pool", "daemon/status", "daemon/problem", "daemon/audit", "daemon", "sys/namespace", "sys/privsep", "sys/keyring", "discovery",
		"proxy/model", "proxy/route", "proxy/cache", "proxy/upstream", "proxy/certs", "proxy/tcp", "proxy/slots", "proxy/sni", "proxy/forward", "proxy/traffic",
		"proxy/message", "proxy/front",
	}},

	{"agent/wire", []string{"text/progress", "net/control", "net/remote", "daemon/status"}},
	{"agent/giveway", []string{"sys/sleep", "net/sqlconn"}},
	{"agent/tabledef", []string{"net/sqlconn"}},
	{"agent/realserver", agentPart("sys/namespace", "sys/sleep", "lvs", "lvs/firewall", "text/shell", "datapath/pins", "datapath/loader", "doctor")},
	{"agent/checkup", agentPart("daemon/status", "daemon/problem", "doctor", "agent/realserver", "lvs", "lvs/firewall")},
	{"agent/filesync", agentPart("sys/atomicfile", "sys/sleep", "net/remote")},
	{"agent/mariadb/session", []string{"sys/sleep", "net/flavor", "net/gtid", "net/sqlconn", "agent/giveway"}},
	{"agent/mariadb/topology", []string{"net/gtid", "cluster", "agent/wire"}},
	{"agent/mariadb/decide", []string{"net/sqlconn", "cluster", "agent/mariadb/session", "agent/mariadb/topology"}},
	{"agent/mariadb/compare", []string{"net/sqlconn", "agent/giveway", "agent/tabledef"}},
	{"agent/mariadb/clone", []string{
		"text/progress", "sys/atomicfile", "sys/sleep", "net/flavor", "net/gtid", "net/sqlconn",
		"agent/giveway", "agent/tabledef", "agent/mariadb/session", "agent/mariadb/compare",
	}},
	{"agent/mariadb", agentPart(
		"agent/giveway", "agent/mariadb/session", "agent/mariadb/topology", "agent/mariadb/decide", "agent/mariadb/compare", "agent/mariadb/clone",
		"sys/atomicfile", "sys/sleep", "text/charset", "net/flavor", "net/gtid", "net/sqlconn", "net/remote",
	)},
	{"agent/backup", agentPart("agent/giveway", "agent/tabledef", "sys/atomicfile", "sys/sleep", "text/charset", "net/flavor", "net/gtid", "net/sqlconn", "net/remote")},
	{"agent/locks", agentPart("sys/sleep")},
	{"agent/member", agentPart("sys/atomicfile", "sys/sleep", "net/remote", "daemon/status")},
	{"agent/offer", agentPart("sys/sleep", "discovery")},
	{"agent/order", agentPart("sys/atomicfile", "agent/filesync", "agent/mariadb", "agent/backup")},
	{"agent/report", agentPart("daemon/usage", "doctor", "agent/checkup", "agent/offer", "sys/sleep", "net/trust", "proxy", "daemon/status", "agent/realserver", "agent/filesync", "agent/mariadb", "agent/backup", "agent/order")},

	{"director/pools", directorPart("text/english", "net/checker", "net/connsync", "config/pool")},
	{"director/bfd", directorPart("sys/loop")},
	{"director/failover", directorPart("sys/loop", "sys/rtnl", "sys/trackfile", "sys/script", "net/vrrp", "net/announce")},
	{"director/peersync", directorPart("net/vrrp", "net/connsync")},
	{"director/anycast", directorPart("sys/atomicfile", "net/bgp", "doctor")},
	{"director/monitor", directorPart("sys/atomicfile")},
	{"director/machines", directorPart("daemon/usage", "daemon/problem", "net/checker", "net/trust", "doctor", "agent/wire")},
	{"director/weights", directorPart()},
	{"director/discover", directorPart("discovery")},
	{"director/snmp", directorPart("sys/rtnl", "net/agentx", "net/vrrp")},
	{"director/exporter", directorPart("datapath", "datapath/active")},
	{"director/hookwatch", directorPart("datapath")},
	{"director/reach", directorPart()},
	{"director/urgency", directorPart("sys/priority")},
	{"director/allow", directorPart()},
	{"director/examiner", directorPart("datapath", "doctor")},
	{"director/nameserver/answer", []string{"config", "config/parts"}},
	{"director/nameserver", directorPart("sys/privsep", "net/checker", "director/nameserver/answer")},
	{"director/membership", directorPart()},
	{"director/verdict", directorPart("net/vrrp")},
	{"director/notify", directorPart("sys/script")},
	{"director/plan", []string{"text/charset", "text/english", "discovery", "lvs", "net/announce", "datapath", "datapath/active", "config/vrrpconf", "config", "daemon/status"}},
	{"director/sharedconfig", directorPart("sys/atomicfile", "config/configfile")},
	{"director/accounts", directorPart()},
	{"director/api", []string{
		"lvs", "net/control", "datapath/pins", "datapath", "datapath/active", "datapath/drain", "datapath/rules", "config", "config/configfile",
		"config/pool", "daemon/status", "daemon/audit", "daemon", "doctor", "director/plan",
	}},
	{"director", above},

	{"console/directory", []string{"net/control", "config/keyword"}},
	{"console", []string{"console/directory", "sys/rtnl", "sys/atomicfile", "net/control", "daemon/status", "daemon/audit", "proxy/traffic", "proxy", "director/api"}},

	{"load", []string{"text/redact", "sys/sleep"}},
	{"load/site", []string{"sys/sleep", "datapath/rules", "daemon/status", "load"}},
	{"load/limit", []string{"sys/sleep", "daemon/status", "load", "load/site"}},
	{"load/report", []string{"text/english", "load", "load/site", "load/limit"}},

	{"deploy/site", []string{"text/english", "text/glob", "config/keyword", "agent/filesync", "agent/backup"}},
	{"deploy/host", []string{"text/shell"}},
	{"deploy/survey", []string{"text/english", "text/shell", "agent/wire", "deploy/site", "deploy/host"}},
	{"deploy/plan", []string{"text/english", "text/shell", "sys/sleep", "deploy/host"}},
	{"deploy/recipe", []string{"text/shell", "daemon/status", "proxy/certs", "agent/wire", "agent/report", "agent/filesync", "agent/backup", "deploy/site", "deploy/host", "deploy/survey", "deploy/plan"}},
	{"deploy/proof", []string{"text/shell", "daemon/status", "daemon/problem", "doctor", "console", "deploy/site", "deploy/survey", "deploy/plan", "deploy/recipe"}},
	{"deploy", above},

	{"lab", []string{"sys/ethtool", "sys/atomicfile", "sys/sleep", "sys/namespace", "sys/process", "sys/rtnl", "sys/sysctl", "lvs", "net/syncdaemon", "net/trust", "datapath/pins", "datapath", "agent/realserver"}},

	{"cli/exit", nil},
	{"cli/cmdtree", nil},
	{"cli/human", []string{"text/english"}},
	{"cli/usage", []string{"text/english", "cli/exit"}},
	{"cli/ui", []string{"text/progress", "cli/human"}},
	{"cli/version", []string{"cli/usage", "cli/ui"}},
	{"cli/help", []string{"cli/exit", "cli/cmdtree", "cli/usage", "cli/ui"}},
	{"cli/daemonlog", []string{"daemon/logging", "cli/ui"}},
	{"cli/conffile", []string{"sys/namespace", "cli/usage", "cli/ui"}},
	{"cli/local", above},
	{"cli/operation", above},
	{"cli/view", above},
	{"cli/realservercmd", above},
	{"cli/datapathcmd", above},
	{"cli/rulescmd", above},
	{"cli/tracecmd", above},
	{"cli/configcmd", above},
	{"cli/proxycmd", above},
	{"cli/directorcmd", above},
	{"cli/failovercmd", above},
	{"cli/statuscmd", above},
	{"cli/servercmd", above},
	{"cli/doctorcmd", above},
	{"cli/migratecmd", above},
	{"cli/filescmd", above},
	{"cli/mariadbcmd", above},
	{"cli/backupcmd", above},
	{"cli/lockcmd", above},
	{"cli/agentcmd", above},
	{"cli/clustercmd", above},
	{"cli/consolecmd", above},
	{"cli/loadcmd", above},
	{"cli/deploycmd", above},
	{"cli/labcmd", above},
	{"cli/completion", above},
	{"cli", above},
}
