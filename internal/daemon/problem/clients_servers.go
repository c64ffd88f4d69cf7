package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for real servers at which clients' handshakes don't finish.
const (
	ServerLacksVIP      status.Code = "server_lacks_vip"
	ServerVIPNetmask    status.Code = "server_vip_netmask"
	ServerNotListening  status.Code = "server_not_listening"
	ServerRefuses       status.Code = "server_refuses"
	ServerUnreachable   status.Code = "server_unreachable"
	ServerBehindRouter  status.Code = "server_behind_router"
	DirectRouteLost     status.Code = "direct_route_lost"
	ServerNoReturnRoute status.Code = "server_no_return_route"
	DirectorIsGateway   status.Code = "director_is_gateway"
	PortNotTranslated   status.Code = "port_not_translated"
	NATGateway          status.Code = "nat_gateway"
	SNATBypassed        status.Code = "snat_bypassed"
	TunnelNoEnd         status.Code = "tunnel_no_end"
	TunnelSilent        status.Code = "tunnel_silent"
	HandshakesStuck     status.Code = "handshakes_stuck"
	UDPUnproven         status.Code = "udp_unproven"
)

var serverDelivery = []Kind{{
	ServerLacksVIP, status.Critical, AnyDirector,
	Text{"$server does not answer for the VIP $vip", "it lacks the VIP, or its firewall drops the packets", `run "$check" on $machine`},
	Text{"$server 不响应发往 VIP $vip 的报文", "它没有这个 VIP，或者报文被它的防火墙丢弃", `请在 $machine 上运行 "$check"`},
}, {
	ServerVIPNetmask, status.Warning, AnyDirector,
	Text{"$server is up, but sends the director nothing", "a VIP on lo has the network's mask instead of /32, it has a wrong route to the director, or a firewall drops everything", `run "$check" on $machine`},
	Text{"$server 在线，却不给调度器发任何报文", "lo 上的 VIP 用了网段的掩码而不是 /32，或者它到调度器的路由有误，或者防火墙丢弃了所有报文", `请在 $machine 上运行 "$check"`},
}, {
	ServerNotListening, status.Critical, AnyDirector,
	Text{"$server refuses connections to $service", "its program listens only on the server's own address, or its firewall rejects them", `run "$check" on $machine`},
	Text{"$server 拒绝发往 $service 的连接", "它的程序只监听了服务器自己的地址，或者连接被它的防火墙拒绝", `请在 $machine 上运行 "$check"`},
}, {
	PortNotTranslated, status.Critical, AnyDirector,
	Text{"$service does not reach its servers' port $written", "DR and TUN can't change the port, so packets arrive at port $port", "make the servers listen on port $port, or use lb_kind NAT on $director"},
	Text{"$service 的报文到不了服务器的 $written 端口", "DR 和 TUN 不能改端口，报文仍然发到 $port 端口", "请让服务器监听 $port 端口，或在 $director 上改用 lb_kind NAT"},
}, {
	ServerBehindRouter, status.Critical, AnyDirector,
	Text{"Direct routing can't reach $server", "it is behind the router $gateway, and DR changes only the MAC address", "on $director, use TUN for it, or move it to the director's network"},
	Text{"DR 模式到不了 $server", "它在路由器 $gateway 后面，而 DR 只改 MAC 地址", "请在 $director 上对它改用 TUN，或把它移到调度器所在的网段"},
}, {
	DirectRouteLost, status.Critical, AnyDirector,
	Text{"The director has lost its direct route to $server", "its link or its address on that network is gone, or a new route overrides it, and DR can't pass the router $gateway", `run "ip -brief address" and "ip route get $address" on $director`},
	Text{"调度器到 $server 的直连路由丢失了", "它在该网段的链路或地址已失效，或者直连路由被新路由覆盖，而 DR 无法经过路由器 $gateway", `请在 $director 上运行 "ip -brief address" 和 "ip route get $address"`},
}, {
	DirectorIsGateway, status.Critical, AnyDirector,
	Text{"Replies of $server for $vip go to the director, and not to the clients", "its gateway is the director, as for NAT, and the director drops packets from its own VIP as martians", "on $machine, make the router $router the default gateway"},
	Text{"$server 为 $vip 发出的响应到了调度器，没有到达客户端", "它的网关像 NAT 模式那样指向调度器，而调度器把源地址为自己 VIP 的报文当作 martian 报文丢弃", "请在 $machine 上把默认网关改为路由器 $router"},
}, {
	ServerNoReturnRoute, status.Critical, AnyDirector,
	Text{"Clients of $vip don't finish their handshakes with $server", "it has no route back to them, its rp_filter drops their packets, its gateway drops the replies, or a firewall on it, on the router or at the clients does", `run "$check" on $machine; if that finds nothing, look at the router $router`},
	Text{"$vip 的客户端无法与 $server 完成握手", "它没有回程路由，或者请求被它的 rp_filter 丢弃，或者响应被它的网关丢弃，或者报文被它、路由器或客户端上的防火墙丢弃", `请在 $machine 上运行 "$check"；如果没有发现问题，请检查路由器 $router`},
}, {
	SNATBypassed, status.Critical, AnyDirector,
	Text{"$service relies on source NAT, which Drover bypasses", "$rule never sees its packets, so the servers reply through another gateway", `write "lb_kind FNAT" on $director, or run "$command" on $machine and the other servers`},
	Text{"$service 依赖源地址转换，而 Drover 不经过它", "$rule 看不到这些报文，服务器的响应走了别的网关", `请在 $director 上改用 "lb_kind FNAT"，或在 $machine 和其他服务器上运行 "$command"`},
}, {
	NATGateway, status.Critical, AnyDirector,
	Text{"Replies of $server don't pass the director", "its default gateway is not the director, or its firewall drops packets from other networks", `run "$check" on $machine`},
	Text{"$server 的响应没有经过调度器", "它的默认网关不是调度器，或者它的防火墙丢弃了来自其他网段的报文", `请在 $machine 上运行 "$check"`},
}, {
	TunnelNoEnd, status.Critical, AnyDirector,
	Text{"$server rejects the tunnel's packets for $vip", "it has no tunnel end for that VIP, or its firewall rejects the tunnel's packets", `run "$check" on $machine`},
	Text{"$server 拒绝了 $vip 的隧道报文", "它没有这个 VIP 的隧道端点，或者隧道报文被它的防火墙拒绝", `请在 $machine 上运行 "$check"`},
}, {
	TunnelSilent, status.Critical, AnyDirector,
	Text{"No answer comes from $server to tunnelled packets for $vip", "it lacks the VIP or a tunnel end, its rp_filter or firewall drops them, or a router drops the tunnel, or drops the replies as spoofed", `run "$check" on $machine; if that finds nothing, ask whether its network lets packets from $vip out`},
	Text{"经隧道发往 $vip 的报文得不到 $server 的响应", "它没有这个 VIP 或隧道端点，或者报文被它的 rp_filter 或防火墙丢弃，或者路由器丢弃了隧道报文，或把响应当作伪造源地址的报文丢弃", `请在 $machine 上运行 "$check"；如果没有发现问题，请确认它所在的网络是否放行源地址为 $vip 的报文`},
}, {
	ServerRefuses, status.Critical, AnyDirector,
	Text{"$server refuses the clients of $service", "nothing listens on its port $port, or its firewall rejects them", `run "ss -ltn sport = :$port" on $machine, and add a health check for that port`},
	Text{"$server 拒绝 $service 的客户端", "它的 $port 端口没有程序监听，或者连接被它的防火墙拒绝", `请在 $machine 上运行 "ss -ltn sport = :$port"，并为该端口配置健康检查`},
}, {
	ServerUnreachable, status.Critical, AnyDirector,
	Text{"$server does not answer the clients of $service", "it is off or firewalled, or a switch or router on the way drops the packets; it still gets connections", `run "$check" on $machine if it is up, and add a health check for port $port`},
	Text{"$server 不响应 $service 的客户端", "它已关机或被防火墙挡住，或者报文被途中的交换机、路由器丢弃；调度器仍在向它分配连接", `如果 $machine 在线，请在该机运行 "$check"，并为 $port 端口配置健康检查`},
}, {
	HandshakesStuck, status.Warning, AnyDirector,
	Text{"Handshakes with $server at $service don't finish", "the cause is unknown without probes", `run "drover doctor" on $director`},
	Text{"$service 与 $server 的握手无法完成", "没有探测就无法确定原因", `请在 $director 上运行 "drover doctor"`},
}, {
	UDPUnproven, status.Notice, Here,
	Text{"Probes can't show that $server serves UDP at $service", "they use TCP, and need a reply: a one-way service or a firewall explains their failure, and so does a missing VIP or gateway", `if its clients get no replies that they need, run "$check" on $machine`},
	Text{"探测无法证实 $server 在 $service 上提供 UDP 服务", "探测使用 TCP 且需要响应：单向服务或防火墙会使它失败，缺少 VIP 或网关也会", `如果客户端收不到应有的响应，请在 $machine 上运行 "$check"`},
}}

var _ = withCauses(map[status.Code][]Cause{
	UDPUnproven:         {"one_way", CauseServerFirewall, CauseNoVIP, CauseServerRoute},
	ServerLacksVIP:      {CauseNoVIP, CauseServerFirewall},
	ServerVIPNetmask:    {"vip_netmask", CauseServerRoute, CauseServerFirewall},
	ServerNotListening:  {CauseNoListener, CauseServerFirewall},
	DirectRouteLost:     {"director_link", "director_route"},
	ServerNoReturnRoute: {CauseServerRoute, CauseServerFirewall, CauseRouter, CauseClient},
	NATGateway:          {CauseServerRoute, CauseServerFirewall},
	TunnelNoEnd:         {"no_tunnel", CauseServerFirewall},
	TunnelSilent:        {CauseNoVIP, "no_tunnel", CauseServerRoute, CauseServerFirewall, CauseRouter},
	ServerRefuses:       {CauseNoListener, CauseServerFirewall},
	ServerUnreachable:   {CauseServerOff, CauseServerFirewall, CauseRouter},
	HandshakesStuck:     {CauseNoVIP, CauseServerRoute, CauseServerFirewall, CauseRouter},
})

var _ = withEvidence(map[status.Code]Evidence{
	ServerLacksVIP:      {"it answers a SYN to $address, and none to $vip", "发往 $address 的 SYN 有响应，发往 $vip 的没有"},
	ServerVIPNetmask:    {"it answers ARP, and no IP packet from $source", "它应答 ARP，却不响应来自 $source 的任何 IP 报文"},
	ServerNotListening:  {"it accepts a SYN to $address, and resets one to $vip", "它接受发往 $address 的 SYN，对发往 $vip 的回复 RST"},
	PortNotTranslated:   {"$where names port $written", "$where 写的是 $written 端口"},
	ServerBehindRouter:  {"the route to $address goes via $gateway", "到 $address 的路由经过 $gateway"},
	DirectRouteLost:     {"it has answered probes on the link, and the route to $address goes via $gateway", "它曾在直连链路上响应探测，而目前到 $address 的路由经过 $gateway"},
	ServerNoReturnRoute: {"it answers the director's SYN to $vip; stuck handshakes: $count, for example from $client", "它响应调度器发往 $vip 的 SYN；卡住的握手有 $count 个，例如来自 $client 的"},
	DirectorIsGateway:   {"its reply to a SYN from another network arrives here; stuck handshakes: $count, for example from $client", "它对来自其他网段的 SYN 的响应到了本机；卡住的握手有 $count 个，例如来自 $client 的"},
	SNATBypassed:        {`no reply of $address passes the director, and "$text" matches its packets`, `$address 的响应都不经过调度器，而 "$text" 匹配发给它的报文`},
	NATGateway:          {"it answers a SYN from its own network, and no reply to another network arrives here", "它响应本网段的 SYN，但发往其他网段的响应没有到达这里"},
	TunnelNoEnd:         {"it answers a tunnelled SYN with an ICMP error", "它对隧道中的 SYN 回复了 ICMP 差错"},
	TunnelSilent:        {"it answers a SYN to $address, and no tunnelled one to $vip", "发往 $address 的 SYN 有响应，经隧道发往 $vip 的没有"},
	ServerRefuses:       {"it resets a SYN to port $port of $address", "它对发往 $address 的 $port 端口的 SYN 回复 RST"},
	ServerUnreachable:   {"it answers no probe to $address", "发往 $address 的探测都没有响应"},
	HandshakesStuck:     {"stuck handshakes: $count, for example from $client", "卡住的握手有 $count 个，例如来自 $client 的"},
})
