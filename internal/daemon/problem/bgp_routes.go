package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of announced VIPs whose clients are not served, although the sessions are up.
const (
	BGPNoRoute     status.Code = "bgp_no_route"
	BGPRouteUnused status.Code = "bgp_route_unused"
	BGPBypassed    status.Code = "bgp_bypassed"
	BGPTranslates  status.Code = "bgp_translates"
)

// The causes for which a router does not use a route.
const (
	CauseRouterPolicy  Cause = "router_policy"   // its import policy drops the route
	CauseRouterPrefers Cause = "router_prefers"  // it prefers another route, or uses only one
	CauseRouterNextHop Cause = "router_next_hop" // it can't resolve the next hop
	CauseRouterHash    Cause = "router_hash"     // it hashes by address, and there are few clients
)

var _ = withCauses(map[status.Code][]Cause{
	BGPNoRoute:     {CauseRouterPolicy, CauseRouterNextHop, "route_server"},
	BGPRouteUnused: {CauseRouterPolicy, CauseRouterPrefers, CauseRouterNextHop},
	BGPBypassed:    {CauseRouterPolicy, CauseRouterPrefers, CauseRouterHash},
})

const (
	showRoute        = `run "show bgp $family unicast $vip" (FRR) or "birdc show route all for $vip" on $machine`
	showRouteChinese = `请在 $machine 上运行 "show bgp $family unicast $vip"（FRR）或 "birdc show route all for $vip"`
)

var bgpRoutes = []Kind{{
	BGPNoRoute, status.Warning, AnyDirector,
	Text{"The router $machine calls $vip unreachable, although $director announces it", "its policy may drop the route, it can't use the next hop, or it is a route server that forwards nothing", showRoute},
	Text{"$director 已通告 $vip，但路由器 $machine 返回不可达", "可能是其策略丢弃了该路由、下一跳不可用，或者它只是不转发报文的路由服务器", showRouteChinese},
}, {
	BGPRouteUnused, status.Warning, AnyDirector,
	Text{"Probes for $vip through the router $machine don't reach $director", "its policy may drop the route, it may prefer another, or it can't use the next hop", showRoute},
	Text{"经路由器 $machine 发往 $vip 的探测没有到达 $director", "可能是其策略丢弃了该路由、优选了其他路由，或下一跳不可用", showRouteChinese},
}, {
	BGPBypassed, status.Warning, AnyDirector,
	Text{"$director gets no packets for $vip, while other directors do", "a router's policy may drop its route or prefer theirs, or the router hashes few clients by address", showRoute},
	Text{"$director 收不到 $vip 的报文，而其他调度器能收到", "可能是路由器的策略丢弃了它的路由、优选了其他调度器，或只按地址哈希且客户端很少", showRouteChinese},
}, {
	BGPTranslates, status.Warning, AnyDirector,
	Text{"$director uses NAT for $server of the announced $service", "a connection breaks if its packets or replies pass another director", `run "drover reload" on $director, which restores the file's method`},
	Text{"$director 对已通告的 $service 的服务器 $server 使用了 NAT", "请求或响应一旦经过其他调度器，连接就会中断", `请在 $director 上运行 "drover reload"，恢复配置文件中的转发模式`},
}}

var _ = withEvidence(map[status.Code]Evidence{
	BGPTranslates: {"ipvsadm lists it as $method", "ipvsadm 显示其转发模式为 $method"},
})
