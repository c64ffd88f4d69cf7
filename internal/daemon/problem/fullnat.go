package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for FULLNAT's local addresses, and for the SYN proxy.
const (
	LocalPortsExhausted     status.Code = "local_ports_exhausted"
	LocalAddressMissing     status.Code = "local_address_missing"
	LocalAddressUnreachable status.Code = "local_address_unreachable"
	LocalAddressUnusable    status.Code = "local_address_unusable"
	LocalPortsShared        status.Code = "local_ports_shared"
	SynProxyOff             status.Code = "syn_proxy_off"
)

var localAddresses = []Kind{{
	LocalAddressMissing, status.Critical, AnyDirector,
	Text{"The servers of $service can't reply to $local", "$director does not have this local address, so it answers no ARP or NDP for it", `run "$command" on $director`},
	Text{"$service 的服务器无法响应 $local", "$director 没有这个本地地址，不会应答它的 ARP 或 NDP", `请在 $director 上运行 "$command"`},
}, {
	LocalAddressUnreachable, status.Critical, AnyDirector,
	Text{"No reply from $server reaches FULLNAT's local addresses", "its firewall drops $local, it has no route to them, or the way there loses the packets of $service", `run "tcpdump -n port $port" on $machine, to see whether the SYNs arrive and replies leave`},
	Text{"FULLNAT 的本地地址收不到 $server 的响应", "它的防火墙丢弃了 $local，或者它没有到这些地址的路由，或者 $service 的报文在途中丢失", `请在 $machine 上运行 "tcpdump -n port $port"，看 SYN 是否到达、响应是否发出`},
}, {
	LocalPortsExhausted, status.Critical, AnyDirector,
	Text{"$service drops new connections", "FULLNAT has no free port towards a server", "add addresses to the service's local_address_group on $director"},
	Text{"$service 正在丢弃新连接", "FULLNAT 到某台服务器的端口已经用完", "请在 $director 上给该服务的 local_address_group 增加地址"},
}, {
	LocalAddressUnusable, status.Critical, AnyDirector,
	Text{"$service can't use $local as a local address", "it is the gateway or the broadcast address of $network", "remove it from the service's local addresses on $director"},
	Text{"$service 不能把 $local 用作本地地址", "它是 $network 的网关或广播地址", "请在 $director 上把它从该服务的本地地址中删除"},
}}

var fullNATWarnings = []Kind{{
	LocalPortsShared, status.Warning, AnyDirector,
	Text{"Connections through $service may collide with the director's own", "both come from $local, and ip_local_port_range leaves FULLNAT too few ports of its own", `give the service other local addresses, or run "$command" on $director, which applies when the service next changes`},
	Text{"经 $service 的连接可能与调度器自己的连接冲突", "两者的源地址都是 $local，而 ip_local_port_range 留给 FULLNAT 的端口太少", `请给该服务配置其他本地地址，或在 $director 上运行 "$command"，该设置在服务下次变更时生效`},
}, {
	SynProxyOff, status.Warning, AnyDirector,
	Text{"The SYN proxy of $service is off", "$server uses DR or TUN, so its replies don't pass the director", "on $director, use NAT or FULLNAT for all servers of the service"},
	Text{"$service 的 SYN 代理没有生效", "$server 使用 DR 或 TUN，它的响应不经过调度器", "请在 $director 上让该服务的所有服务器都使用 NAT 或 FULLNAT"},
}}

var _ = withCauses(map[status.Code][]Cause{LocalAddressUnreachable: {CauseServerFirewall, CauseServerRoute, CauseRouter, CauseDirector}})

var _ = withEvidence(map[status.Code]Evidence{
	LocalAddressMissing:     {"no interface has $local", "没有网卡配置了 $local"},
	LocalAddressUnreachable: {"it answers probes, but not the SYN of $client", "它响应探测，却不响应 $client 的 SYN"},
	LocalPortsExhausted:     {"the counter no_port grows", "计数器 no_port 在增长"},
	LocalAddressUnusable:    {"the director has an address on $network", "调度器在 $network 上有地址"},
	LocalPortsShared:        {"fewer than 4,096 ports from 1024 up lie outside ip_local_port_range", "1024 及以上、不在 ip_local_port_range 内的端口不足 4,096 个"},
	SynProxyOff:             {"the service has the flag synproxy", "该服务带有 synproxy 标志"},
})
