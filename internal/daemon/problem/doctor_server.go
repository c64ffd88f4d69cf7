package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of what "drover doctor" finds on a real server.
const (
	VIPMissing          status.Code = "vip_missing"
	VIPPrefix           status.Code = "vip_prefix"
	VIPNoListener       status.Code = "vip_no_listener"
	VIPFiltered         status.Code = "vip_filtered"
	TunnelMissing       status.Code = "tunnel_missing"
	TunnelDetached      status.Code = "tunnel_detached"
	TunnelInterfaceGone status.Code = "tunnel_interface_gone"
	TunnelRPFilter      status.Code = "tunnel_rp_filter"
	WrongGateway        status.Code = "wrong_gateway"
	NoRouteBack         status.Code = "no_route_back"
)

var serverSetup = []Kind{
	{
		VIPMissing, status.Critical, Here,
		Text{"The clients that are sent to $machine hang", "it lacks the VIP $vip, so it drops their packets", `run "$command" on $machine`},
		Text{"分到 $machine 的客户端会卡住", "本机没有 VIP $vip，会丢弃它们的报文", `请在 $machine 上运行 "$command"`},
	},
	{
		VIPPrefix, status.Critical, Here,
		Text{"$machine can't reach its neighbours in $network", "the VIP has that whole network's prefix, so packets for it stay on $interface", `run "$command" on $machine`},
		Text{"$machine 无法访问 $network 中的其他主机", "VIP 用了整个网段的前缀，发往该网段的报文都留在了 $interface", `请在 $machine 上运行 "$command"`},
	},
	{
		VIPNoListener, status.Critical, Here,
		Text{"$machine refuses the clients of $service", "no program listens on $wanted", "on $machine, start the program, and have it listen on $wanted or on all addresses"},
		Text{"$machine 拒绝访问 $service 的客户端", "没有程序监听 $wanted", "请在 $machine 上启动程序，并让它监听 $wanted 或所有地址"},
	},
	{
		VIPFiltered, status.Critical, Here,
		Text{"The firewall of $machine denies the clients of $service", "it allows that port only at the server's own address", "on $machine, accept TCP to $service before $rule"},
		Text{"$machine 的防火墙拒绝了 $service 的客户端", "它只对服务器自己的地址放行了该端口", "请在 $machine 上于 $rule 之前放行发往 $service 的 TCP 连接"},
	},
	{
		TunnelMissing, status.Critical, Here,
		Text{"$machine drops the director's tunnelled packets", "nothing unpacks them", `run "$command" on $machine`},
		Text{"$machine 会丢弃调度器发来的隧道报文", "本机没有解封装隧道的设备或程序", `请在 $machine 上运行 "$command"`},
	},
	{
		TunnelDetached, status.Critical, Here,
		Text{
			"$machine drops the tunnelled packets that arrive on $interface",
			"Drover's program is not attached there", `run "$command" on $machine`,
		},
		Text{"$machine 会丢弃从 $interface 收到的隧道报文", "这块网卡上没有挂载 Drover 的程序", `请在 $machine 上运行 "$command"`},
	},
	{
		TunnelInterfaceGone, status.Critical, Here,
		Text{
			"$machine gets no tunnelled packets on $interface",
			"there is no such interface", `create it again, then run "$command" on $machine`,
		},
		Text{"$machine 无法从 $interface 收到隧道报文", "这块网卡不存在", `请重新创建它，然后在 $machine 上运行 "$command"`},
	},
	{
		TunnelRPFilter, status.Critical, Here,
		Text{"$machine drops the packets that come out of $interface", "the reverse-path filter expects clients on another interface", `run "$command" on $machine`},
		Text{"$machine 会丢弃从 $interface 解封装出来的报文", "反向路径过滤认为客户端应该来自别的网卡", `请在 $machine 上运行 "$command"`},
	},
	{
		WrongGateway, status.Critical, Here,
		Text{"The NAT replies of $machine bypass the director", "its default gateway is not $gateway", `run "$command" on $machine`},
		Text{"$machine 的 NAT 响应绕过了调度器", "它的默认网关不是 $gateway", `请在 $machine 上运行 "$command"`},
	},
	{
		NoRouteBack, status.Warning, Here,
		Text{"$machine can't answer clients in other networks", "it has no $family default route", `run "$command" on $machine, with your router's address for GATEWAY`},
		Text{"$machine 无法响应其他网段的客户端", "本机没有 $family 默认路由", `请在 $machine 上运行 "$command"，把 GATEWAY 换成路由器的地址`},
	},
}

var _ = withEvidence(map[status.Code]Evidence{
	VIPMissing:          {"no interface has $vip", "所有网卡上都没有 $vip"},
	VIPPrefix:           {"$interface has $prefix", "$interface 上配置的是 $prefix"},
	VIPNoListener:       {"listening sockets: $listeners", "正在监听的套接字：$listeners"},
	VIPFiltered:         {`"$text" matches their packets`, `"$text" 匹配它们的报文`},
	TunnelMissing:       {"no tunnel device is up, and Drover's program is not attached", "没有已启用的隧道设备，也没有挂载 Drover 的程序"},
	TunnelDetached:      {"the tunnel xdp is set up, but $interface has no hook for it", "已设置 xdp 隧道，但 $interface 上没有它的挂载点"},
	TunnelInterfaceGone: {"the tunnel xdp was set up for $interface", "xdp 隧道是为 $interface 设置的"},
	TunnelRPFilter:      {"rp_filter is $own on $interface, and $all for all interfaces", "$interface 的 rp_filter 为 $own，all 的为 $all"},
	WrongGateway:        {"the default route leads to $actual", "默认路由指向 $actual"},
	NoRouteBack:         {"no routing table has one", "所有路由表里都没有"},
})
