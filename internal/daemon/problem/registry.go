package problem

import (
	"fmt"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// The codes of discover blocks with a source, on a director or in a proxy.
const (
	RegistryStale   status.Code = "registry_stale"
	RegistryEmpty   status.Code = "registry_empty"
	RegistryHeld    status.Code = "registry_held"
	RegistryDrained status.Code = "registry_drained"
	RegistryRefused status.Code = "registry_refused"
)

var registries = []Kind{
	{
		RegistryStale, status.Warning, Here,
		Text{"discover $name can't follow its source, $source", "$reason", "the last list stays in force; repair the source, or its settings in the discover block"},
		Text{"discover $name 无法跟踪其来源 $source", "$reason", "上次的列表继续生效；请修复该来源，或修改 discover 配置块中的设置"},
	},
	{
		RegistryEmpty, status.Warning, Here,
		Text{"discover $name has no servers", "its source, $source, lists none", "register the servers, or correct the name in the discover block"},
		Text{"discover $name 没有服务器", "其来源 $source 的列表为空", "请注册服务器，或更正 discover 配置块中的名称"},
	},
	{
		RegistryHeld, status.Warning, Here,
		Text{"discover $name keeps $servers, which $source has dropped", "too few working servers would be left", `if that was meant, run "drover server forget $name" on $director`},
		Text{"discover $name 仍保留已从 $source 中移除的 $servers", "否则剩余的可用服务器过少", `如果确实要移除，请在 $director 上运行 "drover server forget $name"`},
	},
	{
		RegistryDrained, status.Warning, Here,
		Text{"discover $name uses servers that $source has drained", "no other server passes its checks", "give a working server a weight in the registry"},
		Text{"discover $name 正在使用已被 $source 摘除流量的服务器", "没有其他服务器通过健康检查", "请在注册中心为可用的服务器设置权重"},
	},
	{
		RegistryRefused, status.Warning, Here,
		Text{"discover $name refuses records of $source: $count", "$reason", `correct the records or the block; "drover status" on $director lists them`},
		Text{"discover $name 拒绝了 $source 中的 $count 条记录", "$reason", `请更正这些记录或该配置块；在 $director 上运行 "drover status" 可以查看`},
	},
}

// registryGrace is how long a registry may be away, or the guard may hold servers, before that is a
// problem. An election in the registry takes less, and so do the first checks of new servers.
const registryGrace = 5 * time.Second

// OfRegistry passes the problems of a discover block with a source to add. add supplies $director, the machine.
func OfRegistry(d *status.Discovery, now time.Time, add func(status.Code, time.Time, status.Values)) {
	report := func(code status.Code, since time.Time, values status.Values) {
		values["name"] = d.Name
		values["source"] = d.Source
		add(code, since, values)
	}

	if d.Error != "" && now.Sub(d.Since) > registryGrace {
		report(RegistryStale, d.Since, status.Values{"reason": d.Error})
	} else if d.Error == "" && len(d.Servers)+len(d.Skipped) == 0 {
		report(RegistryEmpty, time.Time{}, status.Values{})
	}

	if d.Fallback == status.ToDrained {
		report(RegistryDrained, time.Time{}, status.Values{})
	}

	var held, refused *status.FoundServer
	for i := range d.Servers {
		if s := &d.Servers[i]; s.Refused != "" && refused == nil {
			refused = s
		} else if s.Refused == "" && !s.Held.IsZero() && (held == nil || s.Held.Before(held.Held)) {
			held = s
		}
	}

	_, holds, refusals := d.Counts()
	if held != nil && now.Sub(held.Held) > registryGrace {
		values := status.Values{"servers": held.Where()}
		if holds > 1 {
			values["servers"] = fmt.Sprintf("%d servers", holds)
			values["servers"+InChinese] = fmt.Sprintf("%d 台服务器", holds)
		}
		report(RegistryHeld, held.Held, values)
	}

	count := strconv.Itoa(refusals + len(d.Skipped) + d.MoreSkipped)
	if refused != nil {
		report(RegistryRefused, refused.Since, status.Values{
			"count":  count,
			"reason": refused.Where() + ": " + refused.Refused,
		})
	} else if len(d.Skipped) > 0 {
		report(RegistryRefused, time.Time{}, status.Values{"count": count, "reason": d.Skipped[0]})
	}
}
