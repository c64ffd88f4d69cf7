package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of what "drover doctor" finds in a director's file, checks and host.
const (
	DaemonStopped    status.Code = "daemon_stopped"
	CheckWrong       status.Code = "check_wrong"
	NoServer         status.Code = "no_server"
	ForwardingOff    status.Code = "forwarding_off"
	BackupOnly       status.Code = "backup_only"
	FTPHelperMissing status.Code = "ftp_helper_missing"
	CheckFails       status.Code = "check_fails"
	NotInTable       status.Code = "not_in_table"
	FileError        status.Code = "file_error"
	FileRemark       status.Code = "file_remark"
	Incomplete       status.Code = "examination_incomplete"
)

var directorSetup = []Kind{
	{
		DaemonStopped, status.Critical, Here,
		Text{"Nothing runs $file on $machine", "no health check runs, and no VIP moves here", `run "$command" on $machine; if it fails, read "$journal"`},
		Text{"$machine 上没有进程在运行 $file", "健康检查不会执行，VIP 也不会切换到本机", `请在 $machine 上运行 "$command"；如果启动失败，请查看 "$journal"`},
	},
	{
		CheckWrong, status.Critical, Here,
		Text{"$service has no real server left", "its servers answer, but none with what the check of $path expects; that is typical of a check copied from a sample", `on $machine, correct the url of the virtual server at $at (path, status_code, digest, virtualhost), and run "$reload"`},
		Text{"$service 已没有可用的真实服务器", "服务器都有响应，但都不符合对 $path 的检查要求，通常是检查配置照抄了示例", `请在 $machine 上修正 $at 处虚拟服务器的 url（path、status_code、digest、virtualhost），再运行 "$reload"`},
	},
	{
		NoServer, status.Critical, AnyDirector,
		Text{"$service refuses all new clients", "it has no real server with a weight above 0", "on $director, add a server or raise a weight; if health checks took the servers out, cure those first"},
		Text{"$service 拒绝所有新客户端", "它没有权重大于 0 的真实服务器", "请在 $director 上添加服务器或调高权重；如果服务器是被健康检查摘除的，请先排除检查故障"},
	},
	{
		ForwardingOff, status.Critical, Here,
		Text{"$machine does not forward packets", "$setting is 0, so the replies of NAT servers are dropped", `run "$command" on $machine, and add the setting to /etc/sysctl.d`},
		Text{"$machine 不转发报文", "$setting 为 0，NAT 服务器的响应会被丢弃", `请在 $machine 上运行 "$command"，并把该设置写入 /etc/sysctl.d`},
	},
	{
		BackupOnly, status.Critical, Here,
		Text{"ip_vs on $machine balances nothing", "net.ipv4.vs.backup_only is set, and a backup sync daemon runs", `run "$command" on $machine, or name a VRRP instance in lvs_sync_daemon`},
		Text{"$machine 上的 ip_vs 不做负载均衡", "已设置 net.ipv4.vs.backup_only，且 backup 同步守护进程正在运行", `请在 $machine 上运行 "$command"，或在 lvs_sync_daemon 中指定 VRRP 实例`},
	},
	{
		FTPHelperMissing, status.Warning, Here,
		Text{"Passive FTP transfers through $service fail", "with NAT, ip_vs needs the module ip_vs_ftp for them", `run "$command" on $machine, and add the module to /etc/modules-load.d`},
		Text{"经 $service 的被动模式 FTP 传输会失败", "NAT 模式下 ip_vs 需要 ip_vs_ftp 模块", `请在 $machine 上运行 "$command"，并把该模块写入 /etc/modules-load.d`},
	},
}

var doctorRemarks = []Kind{
	{
		CheckFails, status.Warning, Here,
		Text{"$server fails its health check", "$reason", "check that the program on $address runs, and that $machine can reach it"},
		Text{"$server 的健康检查失败", "$reason", "请检查 $address 上的程序是否在运行，以及 $machine 能否访问它"},
	},
	{
		NotInTable, status.Warning, Here,
		Text{"$item is in $file, but gets no clients", "a script or a file has taken it out, or keepalived has not loaded these lines", `run "journalctl -u keepalived" on $machine; after an edit, run "$reload"`},
		Text{"$item 在 $file 中，但不接收客户端", "它被脚本或文件检查摘除了，或者 keepalived 尚未加载这些配置", `请在 $machine 上运行 "journalctl -u keepalived"；修改配置后请运行 "$reload"`},
	},
	{
		FileError, status.Warning, Here,
		Text{"The line at $at is ignored", "$reason", `correct it on $machine, and run "$reload"`},
		Text{"$at 这一行被忽略", "$reason", `请在 $machine 上修正后运行 "$reload"`},
	},
	{
		Incomplete, status.Warning, Here,
		Text{"The doctor could not finish", "$reason", `remove that cause, and run "drover doctor" on $machine again`},
		Text{"诊断未能完成", "$reason", `请排除该原因后，在 $machine 上再次运行 "drover doctor"`},
	},
	{
		FileRemark, status.Notice, Here,
		Text{"The line at $at may not do what you meant", "$reason", `run "drover config check $file" on $machine`},
		Text{"$at 这一行的效果可能与预期不符", "$reason", `请在 $machine 上运行 "drover config check $file"`},
	},
}

var _ = withEvidence(map[status.Code]Evidence{
	DaemonStopped:    {"neither keepalived nor a Drover director runs in this network namespace", "当前网络命名空间里既没有 keepalived，也没有 Drover 调度器进程"},
	CheckWrong:       {"$server: $reason", "$server：$reason"},
	NoServer:         {"the table lists $count servers for it", "转发表中它有 $count 台服务器"},
	ForwardingOff:    {"$service forwards by NAT", "$service 使用 NAT 转发"},
	BackupOnly:       {"this host announces the VIP of $service", "本机正在通告 $service 的 VIP"},
	FTPHelperMissing: {"/proc/net/ip_vs_app lists no helper for port 21", "/proc/net/ip_vs_app 中没有 21 端口的辅助模块"},
	CheckFails:       {"its $check from this host has just failed", "从本机发起的 $check 刚刚失败"},
	NotInTable:       {"ip_vs does not list it, or lists it with weight 0", "ip_vs 中没有它，或者它的权重为 0"},
})
