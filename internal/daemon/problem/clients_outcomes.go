package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for clients that fail, by how far their packets get.
const (
	GatewaySilent         status.Code = "gateway_silent"
	RouterWithholds       status.Code = "router_withholds"
	RouterDiverts         status.Code = "router_diverts"
	TrafficStopped        status.Code = "traffic_stopped"
	TrafficFell           status.Code = "traffic_fell"
	AccessDenies          status.Code = "access_denies"
	LimitDenies           status.Code = "limit_denies"
	DirectorDrops         status.Code = "director_drops"
	NoServerAccepts       status.Code = "no_server_accepts"
	ConnectionsExpire     status.Code = "connections_expire"
	OnlyDeniedClients     status.Code = "only_denied_clients"
	UDPUnanswered         status.Code = "udp_unanswered"
	ServersCutOff         status.Code = "servers_cut_off"
	ServiceChanged        status.Code = "service_changed"
	ClientsRefused        status.Code = "clients_refused"
	ClientsStuck          status.Code = "clients_stuck"
	RepliesLost           status.Code = "replies_lost"
	LargePacketsLost      status.Code = "large_packets_lost"
	PacketsLost           status.Code = "packets_lost"
	ProxyProtocolRejected status.Code = "proxy_protocol_rejected"
	ClientsClosed         status.Code = "clients_closed"
	ClientsStalled        status.Code = "clients_stalled"
	ClientsTurnedAway     status.Code = "clients_turned_away"
	TLSHandshakesFail     status.Code = "tls_handshakes_fail"
	ClientsCutOff         status.Code = "clients_cut_off"
	ServerErrors          status.Code = "server_errors"
	ClientFails           status.Code = "client_fails"
)

var clientOutcomes = []Kind{{
	GatewaySilent, status.Critical, AnyDirector,
	Text{"The router $router does not answer, and no packet comes for $vip", "it is off, has lost that address, or $interface is cut off from it", `run "ping $router" on $director and on another machine of that network`},
	Text{"路由器 $router 没有响应，也没有发往 $vip 的报文到达", "它已关机或丢失了这个地址，或者 $interface 与它不通", `请在 $director 和同网段的另一台机器上运行 "ping $router"`},
}, {
	RouterWithholds, status.Critical, AnyDirector,
	Text{"The router $router sends no packet for $vip here", "it has a stale ARP or NDP entry, a wrong route, or a filter", `run "ip neighbour show $vip" and "ip route get $vip" on $router`},
	Text{"路由器 $router 没有把发往 $vip 的报文送到本机", "它的 ARP 或 NDP 表项已过时，或者路由有误，或者有过滤规则", `请在 $router 上运行 "ip neighbour show $vip" 和 "ip route get $vip"`},
}, {
	AccessDenies, status.Critical, AnyDirector,
	Text{"An access rule denies clients of $service", "the rule keeps out clients that were served before, or all clients", `run "drover acl list" on $director, and allow them if the rule is wrong`},
	Text{"访问规则拒绝了 $service 的客户端", "该规则挡住了此前可以访问的客户端，或者挡住了所有客户端", `请在 $director 上运行 "drover acl list"；如果规则有误，请放行它们`},
}, {
	LimitDenies, status.Critical, AnyDirector,
	Text{"The limit on new connections holds up clients of $service", "they connect more often than it allows", `run "drover acl list" on $director, and raise it if they are real clients`},
	Text{"新建连接的限速拦住了 $service 的客户端", "它们建立连接的频率超过了限速", `请在 $director 上运行 "drover acl list"；如果它们是正常客户端，请调高限速`},
}, {
	DirectorDrops, status.Critical, AnyDirector,
	Text{"The director drops packets of $service", "$reason", `run "drover incident" on $director to see them`},
	Text{"调度器丢弃了 $service 的报文", "$reason", `请在 $director 上运行 "drover incident" 查看这些报文`},
}, {
	NoServerAccepts, status.Critical, AnyDirector,
	Text{"The director refuses clients of $service", "the servers have reached their uthreshold, or a hashing scheduler without fallback picks one with weight 0", `run "drover explain $protocol $flow $service" on $director`},
	Text{"调度器拒绝了 $service 的客户端", "服务器已达到 uthreshold，或者未启用 fallback 的哈希调度算法选中了权重为 0 的服务器", `请在 $director 上运行 "drover explain $protocol $flow $service"`},
}, {
	ClientsRefused, status.Critical, AnyDirector,
	Text{"Clients of $service are refused by $server", "a server's firewall rejects them, or nothing listens on port $port", `run "$check" on $machine`},
	Text{"$service 的客户端被 $server 拒绝", "它的防火墙拒绝了这些客户端，或者 $port 端口没有程序监听", `请在 $machine 上运行 "$check"`},
}, {
	ClientsStuck, status.Critical, AnyDirector,
	Text{"Clients of $service can't connect to $server", "a server's firewall drops or rejects them, it has no route back, or the router or the clients drop the replies", `run "$check" on $machine; if that finds nothing, look at the router $router`},
	Text{"$service 的客户端连不上 $server", "它的防火墙丢弃或拒绝了这些客户端，或者它没有回程路由，或者响应被路由器或客户端丢弃", `请在 $machine 上运行 "$check"；如果没有发现问题，请检查路由器 $router`},
}, {
	RepliesLost, status.Critical, AnyDirector,
	Text{"Replies from $service don't reach the clients", "the director's route to them is wrong, or the router $router or the clients drop the replies", `on $machine, run "tcpdump -n -i any host $client and port $vport" to see whether the replies arrive and leave`},
	Text{"$service 的响应到不了客户端", "调度器到客户端的路由有误，或者响应被路由器 $router 或客户端丢弃", `请在 $machine 上运行 "tcpdump -n -i any host $client and port $vport"，看响应是否到达并发出`},
}, {
	LargePacketsLost, status.Critical, AnyDirector,
	Text{"Full-sized packets of $service get lost at $server", "a link has a smaller MTU than its neighbours, or a filter drops large packets or the ICMP errors about them", `run "tracepath $client" on $machine, and compare the MTUs of the director, the servers, their switch ports and the router $router`},
	Text{"$service 在 $server 上的大报文丢失", "某段链路的 MTU 小于对端，或者过滤规则丢弃了大报文或相应的 ICMP 差错", `请在 $machine 上运行 "tracepath $client"，并比较调度器、服务器、它们的交换机端口和路由器 $router 的 MTU`},
}, {
	ProxyProtocolRejected, status.Critical, AnyDirector,
	Text{"Requests to $service are rejected by $server", "the program may not expect the PROXY protocol, which the service sends, or it fails for another reason", `run "curl --haproxy-protocol $url" on $director, and read the program's log on $machine`},
	Text{"$service 的请求被 $server 拒绝", "服务启用了 PROXY 协议，而它的程序可能没有启用，或者程序另有故障", `请在 $director 上运行 "curl --haproxy-protocol $url"，并查看 $machine 上的程序日志`},
}, {
	ClientsClosed, status.Critical, AnyDirector,
	Text{"Connections to $service are closed without data by $server", "the program fails or turns these clients away, or a server's firewall resets them", `read the program's log on $machine, and run "$check" there`},
	Text{"$service 的连接被 $server 关闭，没有返回任何数据", "它的程序出错或拒绝了这些客户端，或者连接被它的防火墙重置", `请查看 $machine 上的程序日志，并在该机运行 "$check"`},
}, {
	ClientsTurnedAway, status.Critical, AnyDirector,
	Text{"Clients of $service are turned away by $server", "the program does not allow these clients or is overloaded, or port $port belongs to another program or protocol", `read the program's log on $machine, and compare "ss -ltunp" there with the port $port`},
	Text{"$service 的客户端被 $server 的程序拒绝", "程序不允许这些客户端访问或已过载，或者 $port 端口上是别的程序或协议", `请查看 $machine 上的程序日志，并在该机运行 "ss -ltunp" 核对 $port 端口`},
}, {
	TLSHandshakesFail, status.Critical, AnyDirector,
	Text{"TLS handshakes of $service break off at $server", "clients refuse the certificate, the server wants one from them, or port $port does not speak TLS", `run "openssl s_client -connect $peer" on $director, and read the program's log on $machine`},
	Text{"$service 在 $server 上的 TLS 握手中断", "客户端不接受它的证书，或者服务器要求客户端证书，或者 $port 端口不是 TLS", `请在 $director 上运行 "openssl s_client -connect $peer"，并查看 $machine 上的程序日志`},
}, {
	ClientsCutOff, status.Critical, AnyDirector,
	Text{"Connections to $service are reset by $server, unlike the other servers'", "the program crashes or gives up, or the server's firewall resets them", `read the program's log on $machine, and run "$check" there`},
	Text{"$service 的连接被 $server 重置，其他服务器没有这种情况", "程序崩溃或中途放弃，或者连接被它的防火墙重置", `请查看 $machine 上的程序日志，并在该机运行 "$check"`},
}, {
	ClientsStalled, status.Critical, AnyDirector,
	Text{"Clients of $service get no answer from $server", "the program hangs, resets them or holds long polls, a firewall on a server or on the router $router drops data, or a link's MTU is too small", `run "ss -tni sport = :$port" on $machine: a full Recv-Q points to the program, and retransmissions to the network`},
	Text{"$service 的客户端收不到 $server 的响应", "程序卡住、重置了连接或在处理长轮询，或者它或路由器 $router 上的防火墙丢弃了数据，或者某段链路的 MTU 太小", `请在 $machine 上运行 "ss -tni sport = :$port"：Recv-Q 堆积说明问题在程序，重传说明问题在网络`},
}, {
	UDPUnanswered, status.Critical, AnyDirector,
	Text{"UDP clients of $service get no reply from $server", "its program is down, ignores them or replies from another address, a firewall drops the packets or their fragments, or the replies take a wrong route", `run "tcpdump -n udp port $port" on $machine`},
	Text{"$service 的 UDP 客户端收不到 $server 的响应", "它的程序已停止、不予响应或用了别的源地址，或者报文或其分片被防火墙丢弃，或者响应走错了路由", `请在 $machine 上运行 "tcpdump -n udp port $port"`},
}, {
	ServerErrors, status.Critical, AnyDirector,
	Text{"Clients of $service get HTTP errors from $server", "the program fails, or something that it needs is broken or missing", "read the program's log on $machine"},
	Text{"$service 的客户端从 $server 收到 HTTP 错误", "它的程序出错，或者程序依赖的服务、文件出错或缺失", "请查看 $machine 上的程序日志"},
}, {
	PacketsLost, status.Warning, AnyDirector,
	Text{"Clients of $service lose many packets at $server", "a link is full or faulty, or a shaper or filter drops some: on a server, the director, the router $router or beyond", `run "tc -s qdisc" and "ip -s link" on $machine to find drops, and then on the next machines on the way`},
	Text{"$service 的客户端在 $server 上大量丢包", "服务器、调度器、路由器 $router 或更远处的某段链路拥塞或有故障，或者部分报文被限速或过滤规则丢弃", `请先在 $machine 上、再在沿途其他机器上运行 "tc -s qdisc" 和 "ip -s link"，查看丢包计数`},
}, {
	RouterDiverts, status.Warning, AnyDirector,
	Text{"The router $router sends the packets for $vip to $server, past the director", "it has a stale or fixed ARP or NDP entry, or a wrong route", `run "ip neighbour show $vip" and "ip route get $vip" on $router`},
	Text{"路由器 $router 绕过调度器，把发往 $vip 的报文送到了 $server", "它的 ARP 或 NDP 表项已过时或被写死，或者路由有误", `请在 $router 上运行 "ip neighbour show $vip" 和 "ip route get $vip"`},
}, {
	ConnectionsExpire, status.Warning, AnyDirector,
	Text{"The director forgets open connections of $service, so they break", "they are idle for longer than the TCP timeout, or their server was removed", `run "ipvsadm -L --timeout" on $director, and compare that with the clients' pauses`},
	Text{"调度器丢弃了 $service 未关闭连接的表项，连接因此中断", "连接的空闲时间超过了 TCP 超时，或者它们的服务器已被移除", `请在 $director 上运行 "ipvsadm -L --timeout"，并与客户端的空闲时长比较`},
}, {
	ServersCutOff, status.Warning, AnyDirector,
	Text{"The director reaches no server of $service", "its own link, routes or neighbour entries are wrong, a router or switch on the way has failed, or all servers hang or are off", `run "ip route get $first" and "ping $first" on $director`},
	Text{"调度器连不上 $service 的任何服务器", "调度器自己的链路、路由或邻居表项有误，或者途中的路由器、交换机出了故障，或者所有服务器都已卡死或关机", `请在 $director 上运行 "ip route get $first" 和 "ping $first"`},
}, {
	ServiceChanged, status.Warning, AnyDirector,
	Text{"A setting of the director changed just before clients of $service began to fail", "the new setting is wrong, or other machines are not ready for it", "undo the change on $director, to see whether clients return"},
	Text{"调度器的一项设置刚被修改，随后 $service 的客户端开始失败", "新的设置有误，或者其他机器还没有为它做好准备", "请在 $director 上撤销这次修改，看客户端是否恢复"},
}, {
	ClientFails, status.Warning, AnyDirector,
	Text{"The client $client can't use $service, while others can", "its own network or requests are at fault, or the servers or the router $router filter its address", `run "traceroute $vip" on $client`},
	Text{"客户端 $client 无法使用 $service，其他客户端正常", "它自己的网络或请求有问题，或者服务器或路由器 $router 过滤了它的地址", `请在 $client 上运行 "traceroute $vip"`},
}, {
	TrafficStopped, status.Warning, AnyDirector,
	Text{"The traffic of $service has stopped", "the router $router or a network before it drops the packets, or the clients have stopped or gone elsewhere", `run "traceroute $vip" on $client, or ignore this if the stop is intended`},
	Text{"$service 的流量中断了", "报文被路由器 $router 或它之前的网络丢弃，或者客户端已停止访问或转往别处", `请在 $client 上运行 "traceroute $vip"；如果中断是预期的，可以忽略`},
}, {
	TrafficFell, status.Warning, AnyDirector,
	Text{"Far fewer connections than usual reach $service", "the router $router or a network before it drops some, for example from a full conntrack or NAT table, or clients have left", `on $machine, run "conntrack -S" and read the filters' counters, or ignore this if you expect fewer clients`},
	Text{"到达 $service 的连接远少于平时", "部分连接被路由器 $router 或它之前的网络丢弃（例如 conntrack 表或 NAT 表已满），或者客户端确实减少了", `请在 $machine 上运行 "conntrack -S" 并查看过滤规则的计数；如果客户端减少是预期的，可以忽略`},
}, {
	OnlyDeniedClients, status.Notice, Here,
	Text{"Access rules have denied all who came to a service", "$service has had no other client", `if $client should get in, run "drover acl list" on $director`},
	Text{"有服务的全部访问者都被访问规则拒绝", "$service 还没有其他客户端", `如果应当放行 $client，请在 $director 上运行 "drover acl list"`},
}}

var _ = withCauses(map[status.Code][]Cause{
	GatewaySilent:         {CauseRouter, "director_link"},
	RouterWithholds:       {"router_neighbour", "router_route", "router_filter"},
	RouterDiverts:         {"router_neighbour", "router_route"},
	TrafficStopped:        {CauseRouter, CauseClient},
	TrafficFell:           {CauseRouter, CauseClient},
	PacketsLost:           {"link", CauseServerFirewall, CauseDirector, CauseRouter, CauseClient},
	NoServerAccepts:       {"threshold", "no_fallback"},
	ConnectionsExpire:     {"timeout", "server_removed"},
	UDPUnanswered:         {CauseApplication, CauseServerFirewall, CauseServerRoute, CauseRouter},
	ServersCutOff:         {CauseDirector, CauseRouter, CauseServerOff},
	ServiceChanged:        {"setting", "server_setup"},
	ClientsRefused:        {CauseServerFirewall, CauseNoListener},
	ClientsStuck:          {CauseServerFirewall, CauseServerRoute, CauseRouter, CauseClient},
	RepliesLost:           {"director_route", CauseRouter, CauseClient},
	LargePacketsLost:      {CauseMTU, CauseServerFirewall, CauseRouter},
	ProxyProtocolRejected: {"proxy_protocol", CauseApplication},
	ClientsClosed:         {CauseApplication, CauseServerFirewall},
	ClientsStalled:        {CauseApplication, CauseServerFirewall, CauseRouter, CauseMTU},
	ClientsTurnedAway:     {CauseApplication, "server_port"},
	TLSHandshakesFail:     {"certificate", CauseApplication, "server_port"},
	ClientsCutOff:         {CauseApplication, CauseServerFirewall},
	ServerErrors:          {CauseApplication, "dependency"},
	ClientFails:           {CauseClient, CauseServerFirewall, CauseRouter},
})

var _ = withEvidence(map[status.Code]Evidence{
	GatewaySilent:         {"it answers no ARP or NDP on $interface", "它在 $interface 上不应答 ARP 或 NDP"},
	RouterWithholds:       {"it answers on $interface, but a ping for $vip that is sent to it does not come back", "它在 $interface 上有应答，但交给它的发往 $vip 的 ping 没有回到本机"},
	TrafficStopped:        {"no packet arrives, after $lasted of steady traffic", "此前 $lasted 内流量一直持续，之后没有报文到达"},
	TrafficFell:           {"$rate a second arrive, and at least $usual did before", "目前每秒 $rate 个，此前每秒至少 $usual 个"},
	RouterDiverts:         {"its MAC $mac answers a ping for $vip that is sent to the router", "交给路由器的发往 $vip 的 ping 由它的 MAC $mac 应答"},
	AccessDenies:          {"$count connections repeat denied packets, for example from $client", "$count 个连接在重发被拒绝的报文，例如来自 $client 的"},
	LimitDenies:           {"$count connections repeat dropped SYNs, for example from $client", "$count 个连接在重发被丢弃的 SYN，例如来自 $client 的"},
	DirectorDrops:         {"the counter $counter grows, and $count connections repeat their packets", "计数器 $counter 在增长，$count 个连接在重发报文"},
	NoServerAccepts:       {"the scheduler finds no server for $count connections", "调度算法没有为 $count 个连接找到服务器"},
	ConnectionsExpire:     {"$count sampled connections go on without an entry", "$count 个抽样连接在表项消失后仍在发送报文"},
	UDPUnanswered:         sampled("their questions leave the director, and are repeated or get no reply", "请求已从调度器发出，但被重发或没有得到响应"),
	ServersCutOff:         {"no check gets an answer from its $count servers, and $way", "$count 台服务器的健康检查都没有响应；$way"},
	ServiceChanged:        {"$before became $after", "$before 改成了 $after"},
	ClientsRefused:        sampled("their SYNs reach the server, which resets them", "SYN 到达服务器后被重置"),
	ClientsStuck:          sampled("their SYNs leave the director, and no handshake finishes", "SYN 已从调度器发出，但握手没有完成"),
	RepliesLost:           sampled("the replies pass the director, and no client acknowledges them", "响应经过了调度器，但客户端没有确认"),
	LargePacketsLost:      sampled("handshakes finish, and large packets don't arrive", "握手能完成，大报文却没有到达"),
	PacketsLost:           sampled("data gets through, but late, because a tenth or more has to be sent again", "数据能送达，但至少十分之一需要重传，因而很慢"),
	ProxyProtocolRejected: sampled("handshakes finish, and the server closes or answers with an error", "握手能完成，随后服务器关闭连接或返回错误"),
	ClientsClosed:         sampled("handshakes finish, and the server closes before it sends a byte", "握手能完成，但服务器没发任何数据就关闭了连接"),
	ClientsStalled:        sampled("they connect, and then wait or give up $stage", "连接能建立，但客户端在${stage}一直等待或放弃"),
	ClientsTurnedAway:     sampled("the first answer is $answer", "第一个响应是 $answer"),
	TLSHandshakesFail:     sampled("the server answers the hello, and the connection ends in the TLS handshake", "服务器响应了 ClientHello，但连接在 TLS 握手期间结束"),
	ClientsCutOff:         sampled("the reset comes $stage", "重置发生在$stage"),
	ServerErrors:          sampled("the answer has the status $status", "响应的状态码是 $status"),
	ClientFails:           sampled("no other client fails", "其他客户端都没有失败"),
})

// sampled returns the evidence of a problem that sampled connections show, with how far they get.
func sampled(english, chinese string) Evidence {
	return Evidence{
		"$count of $total sampled connections to $servers fail, for example from $client: " + english,
		"发往 $servers 的 $total 个抽样连接中有 $count 个失败，例如来自 $client 的：" + chinese,
	}
}
