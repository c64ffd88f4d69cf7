package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of directors that announce their VIPs by BGP.
const (
	BGPSilent   status.Code = "bgp_silent"
	BGPDown     status.Code = "bgp_down"
	BGPWithheld status.Code = "bgp_withheld"
	BGPUnsynced status.Code = "bgp_unsynced"
	BGPLoop     status.Code = "bgp_loop"
	BGPNextHop  status.Code = "bgp_next_hop"
	BGPDrained  status.Code = "bgp_drained"

	BGPDraining    status.Code = "bgp_draining"
	BGPLocalShared status.Code = "bgp_local_shared"
)

var bgpSessions = []Kind{
	{
		BGPSilent, status.Critical, AnyDirector,
		Text{"$director announces no VIP", "$reason", `run "drover bgp status" on $director`},
		Text{"$director 没有通告任何 VIP", "$reason", `请在 $director 上运行 "drover bgp status"`},
	},
	{
		BGPLocalShared, status.Critical, AnyDirector,
		Text{"$director and $address have the same local address, $local", "replies to it can reach only one of them", "give each director its own local_address_group"},
		Text{"$director 与 $address 使用了同一个本地地址 $local", "发往该地址的响应只能到达其中一台", "请为每台调度器配置各自的 local_address_group"},
	},
	{
		BGPDown, status.Warning, AnyDirector,
		Text{"The BGP session with $address is down", "$reason", "compare the neighbor block with the router's settings, and check the link"},
		Text{"与 $address 的 BGP 会话中断", "$reason", "请核对 neighbor 块与路由器的配置，并检查链路"},
	},
	{
		BGPWithheld, status.Warning, AnyDirector,
		Text{"$director does not announce $vip", "$reason", `run "drover bgp status" on $director`},
		Text{"$director 没有通告 $vip", "$reason", `请在 $director 上运行 "drover bgp status"`},
	},
	{
		BGPUnsynced, status.Warning, Here,
		Text{"BGP runs without connection sync", "connections break when a router moves them", "add connection_sync to the drover block on each director"},
		Text{"已启用 BGP，但未启用连接同步", "路由器切换调度器时现有连接会中断", "请在每台调度器的 drover 块中添加 connection_sync"},
	},
	{
		BGPLoop, status.Warning, Here,
		Text{"Packets for unused ports of $vip loop between $director and its router", "IP forwarding is on, and no interface has the VIP", `on $director, run "$command" now and at each boot, or turn IP forwarding off`},
		Text{"发往 $vip 未使用端口的报文在 $director 与路由器之间形成环路", "已开启 IP 转发，而该 VIP 不在任何网卡上", `请在 $director 上运行 "$command" 并设为开机执行，或关闭 IP 转发`},
	},
	{
		BGPNextHop, status.Warning, Here,
		Text{"The routes of $director lead to another machine", "its next_hop $address is none of its addresses", "give each director its own address as next_hop"},
		Text{"$director 通告的路由指向其他机器", "其 next_hop $address 不是本机地址", "请把每台调度器的 next_hop 设为它自己的地址"},
	},
	{
		BGPDraining, status.Notice, AnyDirector,
		Text{"$director announces no VIP, but FULLNAT connections still need it", "connections left: $count", `leave it running until "drover bgp drain" returns`},
		Text{"$director 已不再通告 VIP，但仍有 FULLNAT 连接依赖它", "剩余连接数：$count", `请在 "drover bgp drain" 返回之前保持其运行`},
	},
	{
		BGPDrained, status.Notice, AnyDirector,
		Text{"$director is drained, and announces no VIP", "$reason", `to end that, run "drover bgp resume" on $director`},
		Text{"$director 已手动摘除，不通告任何 VIP", "$reason", `如需恢复，请在 $director 上运行 "drover bgp resume"`},
	},
}
