package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for VIPs in the wrong place, and for settings of a director that its clients notice.
const (
	VIPNotHeld               status.Code = "vip_not_held"
	VIPUnused                status.Code = "vip_unused"
	VIPOnBackup              status.Code = "vip_on_backup"
	VIPDuplicate             status.Code = "vip_duplicate"
	ServerAnswersARP         status.Code = "server_answers_arp"
	VRRPFiltered             status.Code = "vrrp_filtered"
	MarkUnset                status.Code = "mark_unset"
	TrackScriptFailing       status.Code = "track_script_failing"
	NoPreemptIgnored         status.Code = "nopreempt_ignored"
	NATClientOnServerNetwork status.Code = "nat_client_on_server_network"
	TunnelICMPFiltered       status.Code = "tunnel_icmp_filtered"
	VerdictIncomplete        status.Code = "verdict_incomplete"
	ClientOnDirector         status.Code = "client_on_director"
	PersistenceOneClient     status.Code = "persistence_one_client"
)

var vrrpFiltered = []Kind{{
	VRRPFiltered, status.Critical, AnyDirector,
	Text{"The firewall drops the adverts of $instance, so two directors are MASTER", "$rule denies VRRP", "allow IP protocol 112 from the other directors on $director"},
	Text{"防火墙丢弃了 $instance 的通告，两台调度器都成了 MASTER", "$rule 拒绝了 VRRP", "请在 $director 上放行来自其他调度器的 IP 协议 112"},
}}

var vipDelivery = []Kind{{
	VIPNotHeld, status.Critical, AnyDirector,
	Text{"No director has the VIP $vip", "a virtual service adds no address, so no packet arrives", `on $director, add "$vip" to virtual_ipaddress, or run "$command"`},
	Text{"没有调度器持有 VIP $vip", "虚拟服务不会添加地址，所以收不到报文", `请在 $director 上把 "$vip" 加入 virtual_ipaddress，或运行 "$command"`},
}, {
	VIPOnBackup, status.Critical, AnyDirector,
	Text{"$interface has the VIP $vip, although $instance is in $state", "it was added outside VRRP, and draws clients away from the MASTER", `run "$command" on $director`},
	Text{"$instance 处于 $state，$interface 上却有 VIP $vip", "它不是 VRRP 添加的，会把客户端从 MASTER 引走", `请在 $director 上运行 "$command"`},
}, {
	ServerAnswersARP, status.Critical, AnyDirector,
	Text{"$server answers ARP for the VIP $vip", "its ARP settings don't hide the VIP, so clients can bypass the director", `run "$command" on $machine`},
	Text{"$server 在应答 VIP $vip 的 ARP", "它的 ARP 设置没有隐藏 VIP，客户端可能绕过调度器", `请在 $machine 上运行 "$command"`},
}, {
	VIPDuplicate, status.Critical, AnyDirector,
	Text{"The machine with the MAC $mac has the VIP $vip too", "it is a second MASTER that gets no adverts, or another host with that address", "on that machine, allow VRRP (IP protocol 112), or remove the address"},
	Text{"MAC 为 $mac 的机器也持有 VIP $vip", "它是收不到通告的另一个 MASTER，或是用了同一地址的其他主机", "请在那台机器上放行 VRRP（IP 协议 112），或删除该地址"},
}, {
	MarkUnset, status.Critical, AnyDirector,
	Text{"The service of firewall mark $mark gets no packets", "Drover runs before netfilter, and none of its own rules sets that mark", `run "$command" or "drover mark add" on $director`},
	Text{"防火墙标记 $mark 的服务收不到报文", "Drover 先于 netfilter 运行，而它自己没有设置该标记的规则", `请在 $director 上运行 "$command" 或 "drover mark add"`},
}}

var verdictIncomplete = []Kind{{
	VerdictIncomplete, status.Warning, AnyDirector,
	Text{"The director can't check what its clients get", "$reason", "remove that cause on $director; until then, the verdict may miss problems"},
	Text{"调度器无法检查客户端是否得到服务", "$reason", "请在 $director 上排除该原因；在此之前，结论可能遗漏问题"},
}}

var directorPitfalls = []Kind{{
	NATClientOnServerNetwork, status.Warning, AnyDirector,
	Text{"Clients in $network can't use $service", "the NAT servers are on that network, and reply to them directly", "on $director, use DR for those clients, or route the servers' replies to them through the director"},
	Text{"$network 中的客户端无法使用 $service", "NAT 服务器就在这个网段，会直接回复它们", "请在 $director 上对这些客户端改用 DR，或让服务器经调度器回复它们"},
}, {
	TunnelICMPFiltered, status.Warning, AnyDirector,
	Text{"Packets to $service keep coming too big for the tunnel", "the router $router or the clients' own network drops the ICMP errors that ask for smaller ones, so uploads hang", `run "ping $client" on $director to see whether ICMP gets through; --clamp-mss of "drover realserver up" on the real servers avoids the need`},
	Text{"发往 $service 的报文持续超过隧道的 MTU", "要求减小报文的 ICMP 差错被路由器 $router 或客户端所在的网络丢弃，上传会因此卡住", `请在 $director 上运行 "ping $client"，看 ICMP 能否通过；在真实服务器上给 "drover realserver up" 加上 --clamp-mss 可以避开这个问题`},
}, {
	TrackScriptFailing, status.Warning, AnyDirector,
	Text{"The script $script fails, and $instance stays MASTER", "with weight $weight the priority is $priority, and no other director's is higher", "on $director, fix what it checks; for a failover, make the weight outweigh the gap between the priorities, or remove it"},
	Text{"脚本 $script 失败，$instance 却仍是 MASTER", "weight 为 $weight 时优先级是 $priority，没有哪台调度器比它更高", "请在 $director 上修复脚本检查的对象；要触发切换，weight 的绝对值须大于优先级之差，或者去掉 weight"},
}, {
	NoPreemptIgnored, status.Warning, AnyDirector,
	Text{"nopreempt has no effect in $instance", "with state MASTER, this director takes the VIPs back when it returns", `set "state BACKUP" on $director`},
	Text{"$instance 中的 nopreempt 不起作用", "配置了 state MASTER 时，这台调度器恢复后会抢回 VIP", `请在 $director 上改为 "state BACKUP"`},
}, {
	VIPUnused, status.Notice, Here,
	Text{"No packet has come for $vip", "this director does not have that address", `unless a router sends it here, add "$vip" to virtual_ipaddress on $director`},
	Text{"还没有收到发往 $vip 的报文", "这台调度器没有该地址", `除非有路由器把它路由到这里，否则请在 $director 上把 "$vip" 加入 virtual_ipaddress`},
}, {
	ClientOnDirector, status.Notice, Here,
	Text{"A request to $service from the director itself hangs", "with DR and TUN, the reply can't come back; other clients are not affected", "test from another machine than $director"},
	Text{"从调度器本机访问 $service 会卡住", "DR 和 TUN 模式下响应回不来；其他客户端不受影响", "请在 $director 以外的机器上测试"},
}, {
	PersistenceOneClient, status.Notice, Here,
	Text{"All connections of $service go to one server", "they come from one client, and persistence keeps it there for $timeout s", "test from several addresses, or remove persistence_timeout on $director"},
	Text{"$service 的连接都去了同一台服务器", "它们来自同一个客户端，会话保持让它在 $timeout 秒内固定在那里", "请从多个地址测试，或在 $director 上去掉 persistence_timeout"},
}}

var _ = withCauses(map[status.Code][]Cause{TunnelICMPFiltered: {CauseRouter, CauseClient}})

var _ = withEvidence(map[status.Code]Evidence{
	VRRPFiltered:             {`$mac answers for $vip too, and "$text" matches the adverts`, `$mac 也在应答 $vip，而 "$text" 匹配通告报文`},
	VIPNotHeld:               {"it is on no interface and in no vrrp_instance, and no machine answers for it", "它不在任何网卡或 vrrp_instance 中，也没有机器应答它"},
	ServerAnswersARP:         {"its MAC $mac answers a request for $vip", "它的 MAC $mac 应答了对 $vip 的查询"},
	VIPDuplicate:             {"$mac answers a request for $vip", "$mac 应答了对 $vip 的查询"},
	MarkUnset:                {`"drover mark list" has no rule for mark $mark`, `"drover mark list" 中没有标记 $mark 的规则`},
	VIPOnBackup:              {"the host has $vip on $interface", "本机的 $interface 上有 $vip"},
	NATClientOnServerNetwork: {"a handshake of $client is stuck", "$client 的握手卡住了"},
	TunnelICMPFiltered:       {"$client keeps sending a packet that is too big", "$client 一直在重发过大的报文"},
	TrackScriptFailing:       {"$reason", "$reason"},
	NoPreemptIgnored:         {"$where has nopreempt and state MASTER", "$where 同时配置了 nopreempt 和 state MASTER"},
	ClientOnDirector:         {"a handshake from $client is stuck", "来自 $client 的握手卡住了"},
	PersistenceOneClient:     {"the only persistence template, of $client, has a server with $count connections", "唯一的会话保持模板属于 $client，它的服务器上有 $count 个连接"},
})
