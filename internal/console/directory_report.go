package console

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// downAfter is how long a server of the directory must fail before the verdict shows it. By then it
// has had a second probe.
const downAfter = 15 * time.Second

// faultsOf returns the part of a directory's status that belongs in the verdict. It leaves out the errors' texts, which
// are only for administrators.
func faultsOf(s directory.Status, now time.Time) (f status.DirectoryFaults) {
	for _, server := range s.Servers {
		if server.Error != "" && now.Sub(server.Since) >= downAfter {
			f.Down = append(f.Down, server.URL)
		}
	}

	f.Usable = len(f.Down) < len(s.Servers)
	f.Settings = len(s.Problems) > 0
	return f
}

// reportDirectory sends the directory's faults to the director, and returns whether there are any.
// Without any, it sends only if there were some before. The director forgets a report that is not
// repeated.
func (c *Console) reportDirectory(ctx context.Context, before bool) (faulty bool) {
	f := faultsOf(c.directory.Status(), c.now())
	faulty = len(f.Down) > 0 || f.Settings
	if faulty || before {
		ctx, cancel := context.WithTimeout(ctx, upkeepInterval)
		defer cancel()

		if err := c.link.client.Call(ctx, "PUT /v1/accounts/directory", f, new(control.None)); err != nil {
			c.options.Log.Debug("Can't report the directory's faults to the director", "error", err)
		}
	}

	return faulty
}
