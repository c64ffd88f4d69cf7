package dump

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// serverTrackers writes the track files and BFD sessions that a server's checks use.
func (d *dumper) serverTrackers(r *config.RealServer, c *config.Config) {
	var files, sessions []string
	for i := range r.Checks {
		check := &r.Checks[i]
		if check.File != nil {
			files = append(files, fileName(c, check.File.Path)+", "+weightText(check.File))
		}
		if check.BFD != nil {
			sessions = append(sessions, check.BFD.Name)
		}
	}

	d.trackerList("Files", files)
	d.trackerList("BFDs", sessions)
}

func (d *dumper) trackerList(title string, trackers []string) {
	if len(trackers) > 0 {
		d.line("   Tracked %s", title)
	}
	for _, text := range trackers {
		d.line("     %s", text)
	}
}

func weightText(f *checker.File) string {
	if f.Reverse {
		return fmt.Sprintf("weight %d reverse", -f.Weight)
	}
	return fmt.Sprintf("weight %d", f.Weight)
}

// fileName returns the name of the track_file with the given path.
func fileName(c *config.Config, path string) string {
	if i := slices.IndexFunc(c.VRRP.Files, func(f vrrpconf.TrackFile) bool { return f.Path == path }); i >= 0 {
		return c.VRRP.Files[i].Name
	}
	return path
}

// tracked writes each track file and BFD session, with the servers whose checks use it.
func (d *dumper) tracked(c *config.Config) {
	if len(c.VRRP.Files) > 0 {
		d.line("------< Checker track files >------")
	}

	for _, f := range c.VRRP.Files {
		d.line(" Track file = %s", f.Name)
		d.line("   File = %s", f.Path)
		d.line("   Weight = %d%s", f.Weight, choose(f.Reverse, " reverse", ""))
		d.line("   Tracking instances :")

		eachCheck(c, func(v *config.VirtualServer, r *config.RealServer, k *checker.Check) {
			if k.File != nil && k.File.Path == f.Path {
				d.line("     %s -> %s, %s", virtualName(v), r.Name, weightText(k.File))
			}
		})
	}

	watched := slices.DeleteFunc(slices.Clone(c.BFD), func(x config.BFD) bool { return !x.ForServers })
	if len(watched) > 0 {
		d.line("------< Checker track BFDs >------")
	}

	for _, x := range watched {
		d.line(" Checker Track BFD = %s", x.Name)
		d.line("   Tracking RS :")

		eachCheck(c, func(_ *config.VirtualServer, r *config.RealServer, k *checker.Check) {
			if k.BFD != nil && k.BFD.Name == x.Name {
				d.line("   %s", r.Name)
			}
		})
	}
}

func eachCheck(c *config.Config, f func(*config.VirtualServer, *config.RealServer, *checker.Check)) {
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		for j := range v.RealServers {
			r := &v.RealServers[j]
			for k := range r.Checks {
				f(v, r, &r.Checks[k])
			}
		}
	}
}

func hasSSL(c *config.Config) bool {
	has := false
	eachCheck(c, func(_ *config.VirtualServer, _ *config.RealServer, k *checker.Check) {
		has = has || k.Kind == checker.KindSSL
	})
	return has
}
