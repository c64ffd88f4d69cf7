package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// JobFailed is the code of a cron job whose last run has failed.
const JobFailed status.Code = "job_failed"

// OfScheduledWork reports whether code is about work that "drover deploy" has scheduled. Such a problem concerns no
// client, and outlasts its repair until the next run.
func OfScheduledWork(code status.Code) bool {
	return code == JobFailed || code == status.BackupNotCopied
}

var scheduledWork = []Kind{{
	JobFailed, status.Warning, Here,
	Text{"The job $job has failed", "its last run, on $machine, ended with status $status", `run "journalctl -t drover-cron" on $machine`},
	Text{"定时任务 $job 执行失败", "最近一次在 $machine 上运行，退出码为 $status", `请在 $machine 上运行 "journalctl -t drover-cron"`},
}, {
	status.BackupNotCopied, status.Warning, Agent,
	Text{"The backups don't reach their second place", "$machine has finished no copy since $time", `run "systemctl status drover-backup-copy.service drover-backup-copy.timer" on $machine`},
	Text{"备份没有复制到第二个位置", "$machine 自 $time 起没有完成过复制", `请在 $machine 上运行 "systemctl status drover-backup-copy.service drover-backup-copy.timer"`},
}}
