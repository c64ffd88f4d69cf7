package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of a director that lacks its real servers, and leaves their VIPs to another.
const (
	ServerLinkDead status.Code = "server_link_dead"
	GivesWay       status.Code = "gives_way"
	PeerGaveWay    status.Code = "peer_gave_way"
	BGPLastResort  status.Code = "bgp_last_resort"
)

// The causes for which a director's priority falls to 1.
const (
	CauseDirectorCutOff Cause = "director_cut_off" // it can't reach its real servers
	CauseDataPath       Cause = "data_path"        // its data path does not forward
	CauseTracker        Cause = "tracker"          // a tracker of its VRRP instance
)

var _ = withCauses(map[status.Code][]Cause{PeerGaveWay: {CauseDirectorCutOff, CauseDataPath, CauseTracker}})

var serverLinkDead = []Kind{{
	ServerLinkDead, status.Critical, AnyDirector,
	Text{"$director has lost its link $interface to the real servers", "$reason", `run "ip link show $interface" on $director, and check the cable and the switch`},
	Text{"$director 通往真实服务器的链路 $interface 已中断", "$reason", `请在 $director 上运行 "ip link show $interface"，并检查网线和交换机`},
}}

var givingWay = []Kind{{
	GivesWay, status.Warning, AnyDirector,
	Text{"$director gives way: it holds $instance only while no other director can serve", "$reason", `compare "drover checks" on $director and on the other directors`},
	Text{"$director 主动让位：仅在其他调度器都无法服务时才持有 $instance", "$reason", `请对比 $director 和其他调度器上 "drover checks" 的结果`},
}, {
	PeerGaveWay, status.Warning, Here,
	Text{"The priority of $address fell to 1, and $director took over $instance", "that director lacked its real servers, could not forward, or a tracker failed", `run "drover status" on $address`},
	Text{"$address 的优先级降到了 1，$director 接管了 $instance", "对方可能连不上真实服务器、无法转发，或跟踪项失败", `请在 $address 上运行 "drover status"`},
}, {
	BGPLastResort, status.Warning, AnyDirector,
	Text{"$director gives way: it announces $vip only as a last resort", "$reason", `compare "drover checks" on $director and on the other directors`},
	Text{"$director 主动让位：仅以最低优先级通告 $vip", "$reason", `请对比 $director 和其他调度器上 "drover checks" 的结果`},
}}
