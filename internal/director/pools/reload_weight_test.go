package pools

import (
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// TestReloadKeepsDynamicWeight: the weight that a script has named stays as long as the server has that script.
func TestReloadKeepsDynamicWeight(t *testing.T) {
	t.Parallel()

	const kept, lost = "198.51.100.11:80=11 198.51.100.12:80=12", "198.51.100.11:80=11 198.51.100.12:80=1"
	for name, c := range map[string]struct {
		change func(*checker.Check)
		want   string
	}{
		"alpha":           {func(c *checker.Check) { c.StartDown = true }, kept},
		"delay_loop":      {func(c *checker.Check) { c.Delay++ }, kept},
		"another script":  {func(c *checker.Check) { c.Misc.Command = []string{"/bin/false"} }, lost},
		"no misc_dynamic": {func(c *checker.Check) { c.Misc.Dynamic = false }, lost},
	} {
		synctest.Test(t, func(t *testing.T) {
			file := func() config.VirtualServer {
				vs := virtual(1, 11, 12)
				vs.RealServers[0].Checks[0].Misc.Dynamic = true
				vs.RealServers[1].Checks[0].Misc.Dynamic = true
				return vs
			}

			before, after := file(), file()
			s := newScene(t, before)
			s.run()

			for i := range before.RealServers {
				state := checker.State{Up: true, HasRun: true, Weight: 11 + i, Last: checker.Result{OK: true, SetsWeight: true}}
				s.director.report(checker.Report{Key: before.RealServers[i].Checks[0].Key(), State: state, Changed: true})
			}

			synctest.Wait()
			c.change(&after.RealServers[1].Checks[0])
			s.reload(after)
			s.wants(name, "TCP 192.0.2.1:80 wrr: "+c.want)
			s.end()
		})
	}
}
