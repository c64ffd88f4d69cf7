package verdict

import (
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// logins adds what the console has reported of its directory.
func (j *judge) logins() {
	d := &j.Directory
	values := (status.Values{"servers": strings.Join(d.Down, ", ")})
	if len(d.Down) > 0 && d.Usable {
		j.add(problem.DirectoryServerDown, time.Time{}, values)
	} else if len(d.Down) > 0 {
		j.add(problem.DirectoryDown, time.Time{}, values)
	}

	if d.Settings {
		j.add(problem.DirectorySettings, time.Time{}, nil)
	}
}
