package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// This file has the warnings about a real server's resources, files and backups.

var agentWarnings = []Kind{
	{
		status.DiskFull, status.Warning, Agent,
		Text{"The disk with $path on $machine is nearly full", `"$command" shows $percent% in use`, "delete what you don't need, or grow the disk"},
		Text{"$machine 上 $path 所在的磁盘快满了", `"$command" 显示已用 $percent%`, "请清理或扩容"},
	},
	{
		status.Unwritable, status.Warning, Agent,
		Text{"$machine can't write to $path, and asks to be drained", "the folder is missing, or its disk is full or read-only", "repair that, and the server returns by itself"},
		Text{"$machine 无法写入 $path，已请求排空", "目录不存在，或所在磁盘已满、只读", "修复后服务器会自动恢复"},
	},
	{
		status.MemoryLow, status.Warning, Agent,
		Text{"$machine is low on memory", "$percent% is in use", "find what uses it, or lower the server's weight"},
		Text{"$machine 内存不足", "已用 $percent%", "请找出占用内存的进程，或调低它的权重"},
	},
	{
		status.AgentConfig, status.Warning, Agent,
		Text{"$file on $machine has errors", "", `run "drover agent check" on $machine`},
		Text{"$machine 上的 $file 有错误", "", `请在 $machine 上运行 "drover agent check"`},
	},
	{
		status.RetentionInDoubt, status.Warning, Agent,
		Text{"Old backups or files on $machine don't expire", "a retention in $file is in doubt", `run "drover agent check" on $machine`},
		Text{"$machine 上的旧备份或旧文件不会过期", "$file 中的保留设置有疑问", `请在 $machine 上运行 "drover agent check"`},
	},
}

var agentStalls = []Kind{
	{
		status.AgentPartFailed, status.Warning, Agent,
		Text{"The agent's part $part has failed on $machine", "$reason", `run "drover agent status" on $machine`},
		Text{"$machine 上 agent 的 $part 模块出错", "$reason", `请在 $machine 上运行 "drover agent status"`},
	},
	{
		status.FilesStopped, status.Warning, Agent,
		Text{"$machine does not sync the files of $tree", "$reason", `run "drover files status" on $machine`},
		Text{"$machine 已停止同步 $tree", "$reason", `请在 $machine 上运行 "drover files status"`},
	},
	{
		status.FilesPaused, status.Warning, Agent,
		Text{"$machine holds back deletions in $tree", "$reason", "$advice"},
		Text{"$machine 暂缓了 $tree 中的删除", "$reason", "$advice"},
	},
	{
		status.FilesBehind, status.Warning, Agent,
		Text{"$server is behind with the files of $tree", "$reason", `run "drover files status" on $machine`},
		Text{"$server 的 $tree 同步落后", "$reason", `请在 $machine 上运行 "drover files status"`},
	},
	{
		status.FilesChanged, status.Warning, Agent,
		Text{"$machine has local changes in $tree", "$count in all", `run "drover files diff $tree" on $machine`},
		Text{"$machine 的 $tree 有本地改动", "共 $count 处", `请在 $machine 上运行 "drover files diff $tree"`},
	},
	{
		status.FilesUndone, status.Warning, Agent,
		Text{"File sync undid changes to $tree on $machine", "$count in all, the last to $path", `make changes on the origin, or make the tree "shared"`},
		Text{"$machine 上对 $tree 的改动已被撤销", "共 $count 处，最近是 $path", `请在源站上修改，或改用 "shared"`},
	},
}

var filesAndBackups = []Kind{
	{
		status.FilesConflict, status.Warning, Agent,
		Text{"Files of $tree on $machine lost a conflict", "$count in all, the last is $path", `run "drover files trash $tree" on $machine`},
		Text{"$machine 的 $tree 有文件冲突", "共 $count 个，最近是 $path", `请在 $machine 上运行 "drover files trash $tree"`},
	},
	{
		status.FilesFailed, status.Warning, Agent,
		Text{"File sync has trouble with $tree on $machine", "$reason", `run "drover files status" on $machine`},
		Text{"$machine 同步 $tree 时出错", "$reason", `请在 $machine 上运行 "drover files status"`},
	},
	{
		status.BackupFailed, status.Warning, Agent,
		Text{"Backups fail on $machine", "$task: $reason", `run "drover backup status" on $machine`},
		Text{"$machine 备份失败", "$task：$reason", `请在 $machine 上运行 "drover backup status"`},
	},
	{
		status.BackupBroken, status.Warning, Agent,
		Text{"$repository has broken backups", "$count in all", `run "drover backup list" on $machine`},
		Text{"$repository 中有损坏的备份", "共 $count 个", `请在 $machine 上运行 "drover backup list"`},
	},
	{
		status.BackupIncomplete, status.Warning, Agent,
		Text{"The newest backup in $repository is incomplete", "$reason", `run "drover backup status" on $machine`},
		Text{"$repository 中最新的备份不完整", "$reason", `请在 $machine 上运行 "drover backup status"`},
	},
	{
		status.BackupOverdue, status.Warning, Agent,
		Text{"A backup to $repository is overdue", "the last one is from $time", `run "drover backup status" on $machine`},
		Text{"$repository 的备份已逾期", "上次备份于 $time", `请在 $machine 上运行 "drover backup status"`},
	},
	{
		status.BackupMissing, status.Warning, Agent,
		Text{"$repository has no backup yet", "", `run "drover backup run" on $machine`},
		Text{"$repository 中还没有备份", "", `请在 $machine 上运行 "drover backup run"`},
	},
}
