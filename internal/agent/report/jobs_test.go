package report

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestJobs(t *testing.T) {
	const crontab = `# Written by drover deploy, from site.conf.
MAILTO=""
* * * * * root /usr/local/share/drover/cron tidy
@daily root /usr/local/share/drover/cron mail
0 3 * * * root /usr/local/share/drover/cron elsewhere
0 4 * * * root /usr/local/share/drover/cron half
`
	root := fstest.MapFS{relative(wire.Crontab): {Data: []byte(crontab)}}
	for name, text := range map[string]string{"tidy": "tidy 100 3\n", "mail": "mail 200 0\n", "removed": "removed 50 1\n", "half": ""} {
		root[relative(wire.JobResults)+"/"+name] = &fstest.MapFile{Data: []byte(text)}
	}

	var r draft
	r.addJobs(root)

	want := []status.JobRun{{Name: "tidy", Ended: time.Unix(100, 0), Status: 3}, {Name: "mail", Ended: time.Unix(200, 0)}}
	if diff := cmp.Diff(want, r.Jobs); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestBackupCopy(t *testing.T) {
	now := time.Now()
	for name, row := range map[string]struct {
		ages   map[string]time.Duration // in hours
		faults int
	}{
		"copied":           {map[string]time.Duration{wire.CopyService: 99, wire.CopyStamp: 2}, 0},
		"not copied":       {map[string]time.Duration{wire.CopyService: 99, wire.CopyStamp: 4}, 1},
		"never copied":     {map[string]time.Duration{wire.CopyService: 4}, 1},
		"a new place":      {map[string]time.Duration{wire.CopyService: 1, wire.CopyStamp: 99}, 0},
		"no longer wanted": {map[string]time.Duration{wire.CopyStamp: 99}, 0},
	} {
		root := fstest.MapFS{}
		for file, age := range row.ages {
			root[relative(file)] = &fstest.MapFile{ModTime: now.Add(-age * time.Hour)}
		}

		var r draft
		r.addBackupCopy(root, now)
		if len(r.Faults) != row.faults {
			t.Errorf("%s: got %v, want %d faults", name, r.Faults, row.faults)
		}
	}
}
