package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for FULLNAT's ports that come round too soon, and for a peer that may not know FULLNAT.
const (
	LocalPortsReused status.Code = "local_ports_reused"
	SyncSkips        status.Code = "sync_skips"
	SyncPeerOld      status.Code = "sync_peer_old"
)

// The causes for which a peer adopts no connection.
const (
	CausePeerVersion Cause = "peer_version" // it runs a version without the feature
	CausePeerConfig  Cause = "peer_config"  // it lacks the service, the server or the local address
)

var _ = withCauses(map[status.Code][]Cause{SyncSkips: {CausePeerVersion, CausePeerConfig}})

var fullNATLimits = []Kind{{
	LocalPortsReused, status.Warning, AnyDirector,
	Text{"FULLNAT reuses its ports to $server within a minute", "a connection hangs if the server has the port in TIME_WAIT and tcp_rfc1337=1, and else may need a second SYN", "add addresses to the local_address_group of $service on $director"},
	Text{"FULLNAT 在一分钟内复用了到 $server 的端口", "如果服务器上该端口仍处于 TIME_WAIT，tcp_rfc1337=1 时连接会卡住，否则可能要重发 SYN", "请在 $director 上给 $service 的 local_address_group 增加地址"},
}, {
	SyncSkips, status.Warning, Here,
	Text{"$address has fewer connections than $director", "a failover would break the missing ones; it may run 0.2.0, which skips those with FULLNAT or the SYN proxy, or lack the service or its local addresses", `run "drover version" and "drover config check" on $address`},
	Text{"$address 上的连接数少于 $director", "切换时缺少的连接会中断；它可能是不同步 FULLNAT 和 SYN 代理连接的 0.2.0，或缺少该服务及其本地地址", `请在 $address 上运行 "drover version" 和 "drover config check"`},
}, {
	SyncPeerOld, status.Notice, Here,
	Text{"$address runs 0.3.0 or earlier", "before 0.3.0, a director leaves out FULLNAT services and ignores syn_proxy", `run "drover version" on $address, and upgrade it`},
	Text{"$address 的版本不高于 0.3.0", "0.3.0 之前的调度器会跳过 FULLNAT 服务，并忽略 syn_proxy", `请在 $address 上运行 "drover version"，并升级`},
}}

var _ = withEvidence(map[status.Code]Evidence{
	LocalPortsReused: {"it got more than $ports connections in a minute, one for each port", "一分钟内的连接数超过了端口总数 $ports"},
})
