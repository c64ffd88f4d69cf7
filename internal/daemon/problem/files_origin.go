package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

var filesOrigin = []Kind{
	{
		status.FilesOriginStays, status.Warning, Agent,
		Text{"The origin of $tree can't move to $machine", "$reason", `run "drover files status" on $machine`},
		Text{"$tree 的源站无法切换到 $machine", "$reason", `请在 $machine 上运行 "drover files status"`},
	},
	{
		status.FilesRescued, status.Warning, Agent,
		Text{"$machine has rescued files of $tree", "$count that the other servers lack, such as $path", `run "drover files trash $tree" on $machine, take what you need, and delete the folder`},
		Text{"$machine 保留了 $tree 的文件", "共 $count 个，其他服务器上都没有，例如 $path", `请在 $machine 上运行 "drover files trash $tree"，取回所需文件后删除该目录`},
	},
}
