package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the layer-7 proxy's problems.
const (
	ProxyOutOfFiles      status.Code = "proxy_out_of_files"
	ProxyOutOfPorts      status.Code = "proxy_out_of_ports"
	ProxyUploadsFull     status.Code = "proxy_uploads_full"
	ProxyPoolDown        status.Code = "proxy_pool_down"
	ProxySorryServes     status.Code = "proxy_sorry_serves"
	ProxyPoolFull        status.Code = "proxy_pool_full"
	ProxyConnectionsFull status.Code = "proxy_connections_full"
	ProxyBufferFailed    status.Code = "proxy_buffer_failed"
	ProxyPasswordsUnread status.Code = "proxy_passwords_unread"
	ProxyNameUnresolved  status.Code = "proxy_name_unresolved"
	ProxyServerDown      status.Code = "proxy_server_down"
	ProxyServerSilent    status.Code = "proxy_server_silent"
	ProxyServerLeftOut   status.Code = "proxy_server_left_out"
	ProxyServerFull      status.Code = "proxy_server_full"
	ProxyQuorumLost      status.Code = "proxy_quorum_lost"
	ProxyReloadRefused   status.Code = "proxy_reload_refused"
	ProxyUpgradeFailed   status.Code = "proxy_upgrade_failed"
	ProxyStateLost       status.Code = "proxy_state_lost"
	ProxyHelperEnded     status.Code = "proxy_helper_ended"
	ProxyUnreachable     status.Code = "proxy_unreachable"
	ProxyOverride        status.Code = "proxy_override"
	ProxyAddressAbsent   status.Code = "proxy_address_absent"
)

var proxyOperation = []Kind{
	{
		ProxyOutOfFiles, status.Critical, Here,
		Text{
			"The proxy has run out of open files in the last minute", "it has turned clients away",
			"raise LimitNOFILE or ulimit -n on $machine, or set max_client_requests",
		},
		Text{"最近一分钟内代理用尽了文件描述符", "部分客户端被拒绝", "请在 $machine 上调大 LimitNOFILE 或 ulimit -n，或设置 max_client_requests"},
	},
	{
		ProxyOutOfPorts, status.Critical, Here,
		Text{
			"The proxy has run out of local ports in the last minute", "it could not connect to a server",
			"widen net.ipv4.ip_local_port_range on $machine, or set max_conn or max_client_requests",
		},
		Text{"最近一分钟内代理用尽了本地端口", "无法连接服务器", "请在 $machine 上扩大 net.ipv4.ip_local_port_range，或设置 max_conn 或 max_client_requests"},
	},
	{
		ProxyPoolDown, status.Critical, Here,
		Text{"The pool $pool has no server that can answer", "its requests fail", `run "drover proxy status" on $machine`},
		Text{"服务器池 $pool 没有可用的服务器", "它的请求都会失败", `请在 $machine 上运行 "drover proxy status"`},
	},
	{
		ProxySorryServes, status.Critical, Here,
		Text{"The sorry server of pool $pool serves", "too few of its servers are up", `run "drover proxy status" on $machine`},
		Text{"服务器池 $pool 正由 sorry server 应答", "可用的服务器太少", `请在 $machine 上运行 "drover proxy status"`},
	},
	{
		ProxyPoolFull, status.Critical, Here,
		Text{"The pool $pool has turned requests away in the last minute", "its servers are at max_conn", "add a server, or raise max_conn or queue"},
		Text{"服务器池 $pool 在最近一分钟内拒绝过请求", "服务器都已达到 max_conn", "请增加服务器，或调大 max_conn 或 queue"},
	},
	{
		ProxyConnectionsFull, status.Critical, Here,
		Text{
			"Clients have waited for the proxy in the last minute", "it has reached its limit of $limit connections",
			"raise max_connections, or add a node; against one client's slow requests, set max_client_requests",
		},
		Text{"最近一分钟内有客户端在等待代理", "连接数已达上限 $limit", "请调大 max_connections，或增加节点；若是单个客户端的慢请求所致，请设置 max_client_requests"},
	},
	{
		ProxyUploadsFull, status.Critical, Here,
		Text{
			"The proxy has reset HTTP/2 uploads in the last minute", "too many wait in memory for their servers",
			"set buffer_requests or max_client_requests, or raise max_connections",
		},
		Text{"最近一分钟内代理重置过 HTTP/2 上传", "在内存中等待服务器的上传太多", "请设置 buffer_requests 或 max_client_requests，或调大 max_connections"},
	},
	{
		ProxyBufferFailed, status.Critical, Here,
		Text{"The proxy had no room for an upload in the last minute", "$reason", "free space in buffer_folder or /var/tmp on $machine, or raise buffer_disk"},
		Text{"最近一分钟内代理没有空间暂存上传的数据", "$reason", "请清理 $machine 上的 buffer_folder 或 /var/tmp，或调大 buffer_disk"},
	},
	{
		ProxyPasswordsUnread, status.Critical, Here,
		Text{"The proxy has refused logins in the last minute, because it can't read a password file", "$reason", "restore the file on $machine"},
		Text{"最近一分钟内代理因无法读取密码文件而拒绝了登录", "$reason", "请在 $machine 上恢复该文件"},
	},
	{
		ProxyNameUnresolved, status.Warning, Here,
		Text{"The proxy can't resolve $name", "$reason; earlier addresses in use: $addresses", `run "getent ahosts $name" on $machine`},
		Text{"代理无法解析 $name", "$reason；仍在使用的旧地址：$addresses 个", `请在 $machine 上运行 "getent ahosts $name"`},
	},
	{
		ProxyServerDown, status.Warning, Here,
		Text{"$server of pool $pool is down", "$reason", `run "drover checks --why $server" on $machine`},
		Text{"服务器池 $pool 中的 $server 故障", "$reason", `请在 $machine 上运行 "drover checks --why $server"`},
	},
	{
		ProxyServerSilent, status.Warning, Here,
		Text{"$server of pool $pool doesn't answer", "its last $count requests broke or timed out", "read its log, and give it an HTTP_GET check or its pool a passive_check"},
		Text{"服务器池 $pool 中的 $server 没有应答", "最近 $count 个请求中断或超时", "请查看它的日志，并为它配置 HTTP_GET 检查，或为服务器池配置 passive_check"},
	},
	{
		ProxyServerLeftOut, status.Warning, Here,
		Text{"$server of pool $pool is left out", "$reason", "read its log; it returns when it answers a trial request"},
		Text{"服务器池 $pool 中的 $server 已被暂时摘除", "$reason", "请查看它的日志；它应答试探请求后会自动恢复"},
	},
	{
		ProxyServerFull, status.Warning, Here,
		Text{`$server of the pool $pool answers "Too many connections"`, "MYSQL_CHECK still passes, so it stays in its pool", "read SHOW PROCESSLIST there, or raise max_connections"},
		Text{`服务器池 $pool 中的 $server 返回 "Too many connections"`, "MYSQL_CHECK 仍算通过，所以它还在服务器池中", "请在该服务器上查看 SHOW PROCESSLIST，或调大 max_connections"},
	},
	{
		ProxyQuorumLost, status.Warning, Here,
		Text{"The pool $pool has lost its quorum", "the weights add up to $weight, and the quorum is $quorum$margin", "bring a server back"},
		Text{"服务器池 $pool 未达到 quorum", "权重之和为 $weight，quorum 为 $quorum$margin", "请恢复一台服务器"},
	},
	{
		ProxyReloadRefused, status.Warning, Here,
		Text{"The proxy has refused its new configuration, and runs the old one", "$reason", `correct that, then run "drover proxy reload" on $machine`},
		Text{"代理拒绝了新配置，仍在使用旧配置", "$reason", `请改正后在 $machine 上运行 "drover proxy reload"`},
	},
	{
		ProxyUpgradeFailed, status.Warning, Here,
		Text{"The proxy's upgrade has failed, and the old program serves", "$reason", `correct that, then run "drover proxy upgrade" on $machine`},
		Text{"代理升级失败，仍由旧程序提供服务", "$reason", `请改正后在 $machine 上运行 "drover proxy upgrade"`},
	},
	{
		ProxyStateLost, status.Warning, Here,
		Text{"The proxy can't read its stored overrides", "$reason", `set them again with "drover server" on $machine`},
		Text{"代理无法读取已保存的手动设置", "$reason", `请在 $machine 上用 "drover server" 重新设置`},
	},
	{
		ProxyHelperEnded, status.Critical, Here,
		Text{"The proxy can't reload, run scripts or open root's files", "$reason", "restart the proxy on $machine"},
		Text{"代理无法重新加载、运行脚本或打开 root 的文件", "$reason", "请在 $machine 上重启代理"},
	},
	{
		ProxyUnreachable, status.Warning, Here,
		Text{"The proxy $name doesn't report its status", "$reason", `run "drover proxy status" as root on $machine`},
		Text{"无法获取代理 $name 的状态", "$reason", `请在 $machine 上以 root 运行 "drover proxy status"`},
	},
	{
		ProxyOverride, status.Notice, Here,
		Text{"$server of pool $pool has an override", "$override, by $by", `to clear it, run "drover server enable $server" on $machine`},
		Text{"服务器池 $pool 中的 $server 有手动设置", "$override，操作者 $by", `如需清除，请在 $machine 上运行 "drover server enable $server"`},
	},
	{
		ProxyAddressAbsent, status.Notice, Here,
		Text{"The proxy listens on $address, which $machine doesn't have", "", "unless it is a VIP that another node holds, correct the listen line"},
		Text{"代理监听的 $address 不在 $machine 上", "", "若它不是其他节点持有的 VIP，请改正 listen 配置"},
	},
}
