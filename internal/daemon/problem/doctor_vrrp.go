package problem

import (
	"fmt"
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// The codes of mistakes in the setup of VRRP.
const (
	InterfaceMissing status.Code = "interface_missing"
	RouterIDTaken    status.Code = "router_id_taken"
	SettingDiffers   status.Code = "vrrp_setting_differs"
	AdvertsLost      status.Code = "vrrp_adverts_lost"
	AdvertsUnsent    status.Code = "vrrp_adverts_unsent"
	NoAdverts        status.Code = "vrrp_no_adverts"
	StrictBlocks     status.Code = "vrrp_strict_blocks"
	Strict           status.Code = "vrrp_strict"
	TrackerTooLight  status.Code = "track_weight_too_small"
)

// MismatchValues returns the values that describe how another router's settings differ from those of ours, whose
// virtual_router_id is vrid.
func MismatchValues(m vrrp.Mismatch, vrid uint8) status.Values {
	v := status.Values{
		"peer":    m.Sender.String(),
		"setting": m.Setting,
		"ours":    m.Ours,
		"theirs":  m.Theirs,
		"id":      strconv.Itoa(int(vrid)),
	}

	v["difference"] = fmt.Sprintf("%s is %s on %s, and %s here", m.Setting, m.Theirs, m.Sender, m.Ours)
	v["difference"+InChinese] = fmt.Sprintf("%s 的 %s 是 %s，本机是 %s", m.Sender, m.Setting, m.Theirs, m.Ours)
	if m.Ours == "" {
		v["difference"] = fmt.Sprintf("%s has another %s", m.Sender, m.Setting)
		v["difference"+InChinese] = fmt.Sprintf("%s 的 %s 与本机不同", m.Sender, m.Setting)
	}

	return v
}

var vrrpSetup = []Kind{
	{
		InterfaceMissing, status.Critical, Here,
		Text{"$instance can't hold its VIPs", "$machine has no interface $interface", `on $machine, write "interface $better" in the block at $at, and run "$reload"`},
		Text{"$instance 无法持有 VIP", "$machine 上没有网卡 $interface", `请在 $machine 上把 $at 处的配置改为 "interface $better"，再运行 "$reload"`},
	},
	{
		RouterIDTaken, status.Critical, Here,
		Text{
			"Another cluster uses the virtual_router_id of $instance", "$peer is MASTER of id $id with none of our VIPs",
			"give $instance another virtual_router_id on all of our directors; if $peer is one of ours, make virtual_ipaddress the same instead",
		},
		Text{
			"另一个集群占用了 $instance 的 virtual_router_id", "$peer 是 id $id 的 MASTER，但它通告的地址里没有我们的 VIP",
			"请在本集群的所有调度器上给 $instance 换一个 virtual_router_id；如果 $peer 就是本集群的调度器，则应统一 virtual_ipaddress",
		},
	},
	{
		SettingDiffers, status.Critical, Here,
		Text{"The directors of $instance ignore each other, so each becomes MASTER", "their $setting differs", `give $machine and $peer the same $setting, and run "$reload" on each that you changed`},
		Text{"$instance 的调度器互不认可，各自成为 MASTER", "双方的 $setting 不一致", `请把 $machine 和 $peer 的 $setting 改成一致，并在修改过的机器上运行 "$reload"`},
	},
	{
		AdvertsLost, status.Critical, Here,
		Text{"Two directors are MASTER of $instance", "the adverts don't reach the daemon on $machine, so it does not yield", `allow VRRP in the firewall of $machine, for example with "$command"`},
		Text{"$instance 出现两个 MASTER", "$machine 上的守护进程收不到通告，所以没有让位", `请在 $machine 的防火墙上放行 VRRP，例如 "$command"`},
	},
	{
		AdvertsUnsent, status.Critical, Here,
		Text{"$machine holds the VIPs of $instance, but sends no adverts", "a firewall drops them, or the VIP was added by hand", `on $machine, allow outgoing VRRP (IP protocol 112), or remove $vip`},
		Text{"$machine 持有 $instance 的 VIP，却不发送通告", "通告被防火墙丢弃，或者 VIP 是手工添加的", `请在 $machine 上放行发出的 VRRP（IP 协议 112），或删除 $vip`},
	},
	{
		NoAdverts, status.Critical, Here,
		Text{"No director is MASTER of $instance", "keepalived is in FAULT, or has only just started", `run "journalctl -u keepalived" on $machine, and look for a failed script or a link that is down`},
		Text{"$instance 没有 MASTER", "keepalived 处于 FAULT，或者刚刚启动", `请在 $machine 上运行 "journalctl -u keepalived"，查看是否有脚本失败或链路断开`},
	},
	{
		StrictBlocks, status.Critical, Here,
		Text{"Clients can't reach the services on $vip", "with vrrp_strict, keepalived drops all packets for the VIP before ip_vs sees them", `on $machine, remove vrrp_strict from $file, and run "systemctl restart keepalived"`},
		Text{"客户端访问不到 $vip 上的服务", "启用 vrrp_strict 后，keepalived 会在 ip_vs 之前丢弃所有发往 VIP 的报文", `请在 $machine 上从 $file 中删除 vrrp_strict，再运行 "systemctl restart keepalived"`},
	},
}

var vrrpPitfalls = []Kind{
	{
		TrackerTooLight, status.Warning, Here,
		Text{"A tracker of $instance fails, but $machine stays MASTER", "its weight is too small for a failover, or no other director can take over", `on $machine, give it a weight beyond the gap between the priorities, or weight 0, and run "$reload"`},
		Text{"$instance 的跟踪项已失败，但 $machine 仍是 MASTER", "它的 weight 不足以触发切换，或者没有其他调度器可以接管", `请在 $machine 上让 weight 的绝对值大于两台调度器的优先级之差，或改为 weight 0，再运行 "$reload"`},
	},
	{
		Strict, status.Warning, Here,
		Text{"$vip answers no ping, and no program on $machine gets its packets", "vrrp_strict turns on no_accept", `on $machine, remove vrrp_strict from $file (write no_accept if you want that), and run "$reload"`},
		Text{"$vip 不响应 ping，$machine 上的程序也收不到发往它的报文", "vrrp_strict 会开启 no_accept", `请在 $machine 上从 $file 中删除 vrrp_strict（确有需要可改写 no_accept），再运行 "$reload"`},
	},
}

var _ = withEvidence(map[status.Code]Evidence{
	InterfaceMissing: {"its interfaces are $interfaces", "本机的网卡有 $interfaces"},
	RouterIDTaken:    {"its adverts list $theirs, and ours is $ours", "它通告的是 $theirs，我们的是 $ours"},
	SettingDiffers:   {"the adverts show that $difference", "通告显示：$difference"},
	AdvertsLost:      {"this host advertises priority $ours while $peer advertises $theirs, with the same settings", "本机以优先级 $ours 通告，同时 $peer 以优先级 $theirs 通告，双方配置一致"},
	AdvertsUnsent:    {"no advert left $interface in $seconds s", "$seconds 秒内 $interface 没有发出通告"},
	NoAdverts:        {"this host lacks $vip, and no advert passed $interface in $seconds s", "本机没有 $vip，$seconds 秒内 $interface 上也没有通告"},
	StrictBlocks:     {"$rule", "$rule"},
	TrackerTooLight:  {"it advertises priority $priority, and would have $healthy if $trackers passed", "它通告的优先级是 $priority；$trackers 正常时应为 $healthy"},
	Strict:           {"$instance at $at is in strict mode", "$at 处的 $instance 处于严格模式"},
})
