package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of servers that add themselves.
const (
	DiscoverStale  status.Code = "discover_stale"
	FoundHeld      status.Code = "found_held"
	FoundRefused   status.Code = "found_refused"
	FoundForgotten status.Code = "found_forgotten"
)

var discoveredServers = []Kind{
	{
		DiscoverStale, status.Warning, Here,
		Text{"$director can't follow the servers of discover $name", "$reason", `it goes on with the last list; run "drover cluster status" on $director`},
		Text{"$director 无法跟踪 discover $name 的服务器", "$reason", `它继续使用上次的列表；请在 $director 上运行 "drover cluster status"`},
	},
	{
		FoundHeld, status.Warning, Here,
		Text{"$server stays in discover $name", "it left as the last server, or with over 30 % of them", `put its offer back, or run "drover server forget $address" on $director`},
		Text{"$server 仍保留在 discover $name 中", "它是最后一台服务器，或同时退出的服务器超过 30%", `请恢复它的 offer，或在 $director 上运行 "drover server forget $address"`},
	},
	{
		FoundRefused, status.Warning, Here,
		Text{"discover $name refuses $server", "$reason", `change the block, or run "drover server forget $server" on $director`},
		Text{"discover $name 拒绝了 $server", "$reason", `请修改该配置块，或在 $director 上运行 "drover server forget $server"`},
	},
	{
		FoundForgotten, status.Warning, Here,
		Text{"$server in discover $name seems forgotten", "its agent has been silent for over 24 hours", `start it, or run "drover server forget $address" on $director`},
		Text{"discover $name 中的 $server 似乎已被遗忘", "它的 agent 已超过 24 小时没有消息", `请启动它，或在 $director 上运行 "drover server forget $address"`},
	},
}
