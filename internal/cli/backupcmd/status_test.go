package backupcmd

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

func TestBackupStatus(t *testing.T) {
	t.Parallel()

	at := func(day, hour int) time.Time { return time.Date(2026, 12, day, hour, 0, 0, 0, time.Local) }
	r := newBackupReport(&ui.Env{})
	drawStatus(r, backup.PartState{
		BackupStatus: backup.Status{
			Repository: "/backups", Backups: 5, Bytes: 3 << 30, From: at(20, 3), Until: at(24, 14),
			Last: &backup.Job{Kind: "incremental", Time: at(24, 3), Seconds: 41}, Proven: &backup.Job{Time: at(20, 5), Seconds: 192},
			Next: &backup.Job{Kind: "incremental", Time: at(25, 3)}, Servers: []backup.Server{{Name: "web2", Role: backup.FreshReplica}},
		},
		Problems: map[string]string{"binlog": "one\ntwo\x1b[2J"},
	}, at(24, 14))

	want := `repository:          /backups
backups:             5, 3 GiB
last backup:         today 03:00, incremental, 41 s
last proven restore: Sunday, 3 min 12 s
restore --to:        2026-12-20 03:00:00 to 2026-12-24 14:00:00
next backup:         Friday 03:00, incremental, on web2 (fresh replica)
binlog failed:       one; two?[2J
`

	if diff := cmp.Diff(want, r.text.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
