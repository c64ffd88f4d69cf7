package wire

// The files in which "drover deploy" schedules work on a machine, and in which that work leaves its results. The agent
// reads them for its Report.
const (
	// Crontab has a line for each job, which ends with the job's name.
	Crontab = "/etc/cron.d/drover-site"
	// JobResults has a file for each job that has run here: its name, its end in Unix time, and its exit status.
	JobResults = "/var/lib/drover/deploy/jobs"
	// CopyUnit is the service and timer that copy the backups to their second place.
	CopyUnit = "drover-backup-copy"
	// CopyService exists on the machine that makes that copy.
	CopyService = "/etc/systemd/system/" + CopyUnit + ".service"
	// CopyStamp is touched after each complete copy.
	CopyStamp = "/var/lib/drover/deploy/backups-copied"
)
