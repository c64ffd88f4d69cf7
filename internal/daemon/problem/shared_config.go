package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the problems with the configuration that directors share.
const (
	SharedConfigRefused status.Code = "shared_config_refused"
	SharedConfigEdited  status.Code = "shared_config_edited"
	SharedConfigFrozen  status.Code = "shared_config_frozen"
	SharedConfigAway    status.Code = "shared_config_away"
	SharedConfigLeftOut status.Code = "shared_config_left_out"
)

var sharedConfig = []Kind{
	{
		SharedConfigRefused, status.Warning, Here,
		Text{"$machine can't use the shared configuration, and runs an older one", "$reason", `correct that, then run "drover config take" on $machine`},
		Text{"$machine 无法使用共享配置，仍在运行旧配置", "$reason", `请改正后在 $machine 上运行 "drover config take"`},
	},
	{
		SharedConfigEdited, status.Warning, Here,
		Text{
			"The configuration of $machine was edited by hand", "shared changes are refused meanwhile",
			`on $machine, run "drover config share" to keep the edit or "drover config take" to drop it`,
		},
		Text{"$machine 的配置被手工修改过", "在此期间无法修改共享配置", `请在 $machine 上运行 "drover config share" 保留修改，或运行 "drover config take" 放弃修改`},
	},
	{
		SharedConfigFrozen, status.Warning, Here,
		Text{
			"$machine can't change the shared configuration", "it reaches no quorum, and runs the last version that it knows",
			`run "drover cluster status" on $machine; in an emergency, "drover config apply --local" changes it alone`,
		},
		Text{
			"$machine 无法修改共享配置", "它联系不上集群的多数节点，仍在运行已知的最新版本",
			`请在 $machine 上运行 "drover cluster status"；紧急情况下可用 "drover config apply --local" 只修改本机`,
		},
	},
	{
		SharedConfigAway, status.Notice, Here,
		Text{"$machine gets no changes of the shared configuration", "it is away, and catches up when it returns", `run "systemctl status drover" on $machine`},
		Text{"$machine 收不到共享配置的变更", "它目前不在线，恢复后会自动同步", `请在 $machine 上运行 "systemctl status drover"`},
	},
	{
		SharedConfigLeftOut, status.Notice, Here,
		Text{"$machine keeps its own configuration", "the other directors share theirs", `run "drover config share" on $machine`},
		Text{"$machine 仍在使用自己的配置", "其他调度器已在共享配置", `请在 $machine 上运行 "drover config share"`},
	},
}
