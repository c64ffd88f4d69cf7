package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The notices are states that are worth knowing, and probably intended.

var drainNotices = []Kind{
	{
		ServerLeaving, status.Notice, Here,
		Text{"$server takes no new connections", "its agent asked for a drain", `to end that, start the agent or run "drover agent drain --cancel" on $machine`},
		Text{"$server 不接新连接", "它的 agent 请求了排空", `如需恢复，请启动 agent，或在 $machine 上运行 "drover agent drain --cancel"`},
	},
	{
		ServerDisabled, status.Notice, AnyDirector,
		Text{"$server is $state by $by", "$reason", `to end that, run "drover server enable $address" on $director`},
		Text{"$server 已被 $by $state", "$reason", `如需恢复，请在 $director 上运行 "drover server enable $address"`},
	},
	{
		ServerDrained, status.Notice, AnyDirector,
		Text{"$server is drained of $key", "it gets no new connections", `to end that, run "drover slowstart $key $server" on $director`},
		Text{"$server 已从 $key 排空", "它不接新连接", `如需恢复，请在 $director 上运行 "drover slowstart $key $server"`},
	},
	{
		StandsBack, status.Notice, AnyDirector,
		Text{"$instance was moved to another director by hand", "", `to end that, run "drover failover $instance --back" on $director`},
		Text{"$instance 已手动切到另一台调度器", "", `如需切回，请在 $director 上运行 "drover failover $instance --back"`},
	},
}

var setupNotices = []Kind{
	{
		VLANXDPIsOff, status.Notice, AnyDirector,
		Text{
			"vlan_xdp is not in force", "the data path was loaded without it",
			`run "drover datapath load --vlan-xdp" on $director, which may reset the link`,
		},
		Text{"vlan_xdp 尚未生效", "数据面加载时没有这个设置", `请在 $director 上运行 "drover datapath load --vlan-xdp"，链路可能会重置`},
	},
	{
		status.SettingsDrifted, status.Notice, Agent,
		Text{"The agent of $machine had to repair its settings", "$reason", "find what changes them"},
		Text{"$machine 的 agent 修复了被改动的设置", "$reason", "请查明是什么改动了这些设置"},
	},
	{
		status.BackupUnproven, status.Notice, Agent,
		Text{"No backup in $repository has passed a test restore", "", `run "drover backup verify" on $machine`},
		Text{"$repository 中还没有通过恢复演练的备份", "", `请在 $machine 上运行 "drover backup verify"`},
	},
	{
		SyncOff, status.Notice, Here,
		Text{"There is no connection sync", "a failover breaks open connections", "add connection_sync to the drover block on each director"},
		Text{"未启用连接同步", "主备切换会中断现有连接", "请在每台调度器的 drover 块中添加 connection_sync"},
	},
	{
		AgentMissing, status.Notice, Here,
		Text{"No agent answers on $count of $total real servers", "", `see "drover machines" on $director`},
		Text{"$total 台真实服务器中有 $count 台没有 agent 应答", "", `请在 $director 上查看 "drover machines"`},
	},
}
