package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes for the requests of client_check.
const (
	RequestWrong         status.Code = "request_wrong"
	RequestFails         status.Code = "request_fails"
	RequestFailsFrom     status.Code = "request_fails_from"
	RequestFailsByRouter status.Code = "request_fails_by_router"
	RequestNotSent       status.Code = "request_not_sent"
)

// CauseDirector stands for a director's addresses, rules or forwarding.
const CauseDirector Cause = "director"

var requestFailures = []Kind{{
	RequestWrong, status.Critical, AnyDirector,
	Text{"$url returns $result through $via", "$fits", "see the logs of $program on $place$hint"},
	Text{"经 $via 访问 $url，返回$result", "$fits", "请查看 $place 上$program日志$hint"},
}, {
	RequestFails, status.Critical, AnyDirector,
	Text{"Requests for $url through $via fail", "$result; $fits", `to tell these apart, run "$check" on $place$hint`},
	Text{"经 $via 访问 $url 失败", "$result；$fits", `请在 $place 上运行 "$check" 加以区分$hint`},
}, {
	RequestFailsFrom, status.Warning, AnyDirector,
	Text{"Requests from $from for $url through $via fail", "$result; $fits; the fault may also affect only $from", `to tell these apart, run "$check" on $place$hint`},
	Text{"$from 经 $via 访问 $url 失败", "$result；$fits；故障也可能只影响 $from", `请在 $place 上运行 "$check" 加以区分$hint`},
}, {
	RequestFailsByRouter, status.Warning, AnyDirector,
	Text{
		"Requests to $via fail through the router $router, but pass without it", "$result; the router may have a stale neighbour entry, a wrong route, a filter or a small MTU",
		"on $router, check the neighbour entry, the route and the filter for $vip",
	},
	Text{
		"经路由器 $router 访问 $via 失败，不经路由器则正常", "$result；路由器的邻居表项可能已过期，也可能是路由、过滤规则或 MTU 有误",
		"请在 $router 上检查 $vip 的邻居表项、路由和过滤规则",
	},
}, {
	RequestNotSent, status.Notice, Here,
	Text{"The client_check of $via is not sent", "$reason", "it needs another director or an agent that can reach the VIP, and a machines block on $director"},
	Text{"$via 的 client_check 未能发出", "$reason", "需要另一台能访问 VIP 的调度器或 agent，并且 $director 上要有 machines 块"},
}}

// IsRequestFailure reports whether a code stands for failed requests. During one outage, one such
// code may replace another.
func IsRequestFailure(code status.Code) bool {
	return code == RequestWrong || code == RequestFails || code == RequestFailsFrom || code == RequestFailsByRouter
}

var requestEvidence = Evidence{"$count requests from $from have failed", "来自 $from 的 $count 个请求失败"}

var _ = withEvidence(map[status.Code]Evidence{
	RequestWrong:         requestEvidence,
	RequestFails:         requestEvidence,
	RequestFailsFrom:     requestEvidence,
	RequestFailsByRouter: requestEvidence,
})

var onTheWay = []Cause{CauseApplication, CauseNoListener, CauseNoVIP, "no_tunnel", CauseServerFirewall, CauseServerRoute, CauseServerOff, CauseMTU, CauseDirector, CauseRouter}

var _ = withCauses(map[status.Code][]Cause{
	RequestWrong:         {CauseApplication, "dependency", "setting"},
	RequestFails:         onTheWay,
	RequestFailsFrom:     append([]Cause{CauseClient}, onTheWay...),
	RequestFailsByRouter: {CauseRouter, CauseMTU},
})
