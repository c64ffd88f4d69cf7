package examine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A source is the doctor.Source of this host: the table that forwards, with what the file and the daemon add.
type source struct {
	doctor.Director
	table  doctor.Source // nil if nothing forwards
	daemon *keepalived   // nil if it does not run

	kubernetes bool // it has services in ip_vs too
}

// Read implements doctor.Source. It reads the table again, because the caller may compare counters.
func (s *source) Read(ctx context.Context) (*doctor.Director, error) {
	d := s.Director
	if s.table != nil {
		now, err := s.table.Read(ctx)
		if err != nil {
			return nil, err
		}
		d.Services = s.own(now.Services)
	}

	return &d, nil
}

// Connections implements doctor.Source.
func (s *source) Connections(yield func(lvs.Connection) bool) error {
	if s.table == nil {
		return nil
	}
	return s.table.Connections(yield)
}

// findSource finds what forwards and what runs on this host, and adds the roles to the report. Drover's data path goes
// first, as it does for packets.
func findSource(ctx context.Context, r *Report, o *Options) *source {
	s := &source{}
	kernel, err := doctor.IPVS{}.Read(ctx)
	if err != nil && !errors.Is(err, ipvs.ErrNotLoaded) {
		r.incomplete(err)
	}

	if o.Snapshot != nil {
		r.Roles = append(r.Roles, DroverDirector)
	} else {
		s.daemon = findKeepalived()
	}

	if pins.HasDirector() {
		s.readDataPath(ctx, r)
	}

	switch {
	case s.table != nil && len(kernel.Services) > 0:
		r.Skip("the services of the kernel's ip_vs: Drover's data path has services too, and gets the packets first",
			"内核 ip_vs 中的服务：Drover 的数据面也有服务，而且会先收到报文")
	case s.table != nil:
	case len(kernel.Services) > 0:
		s.Director = *kernel
		s.table = doctor.IPVS{}
		r.Roles = append(r.Roles, IPVS)
	default:
		s.IPVS = o.Snapshot == nil || o.Snapshot.DataPath.Kind == string(active.IPVS)
	}

	if s.daemon != nil {
		r.Roles = append(r.Roles, Keepalived)
		for _, file := range s.daemon.others {
			if file != o.File {
				r.Skip("another keepalived runs here: examine it with -f "+file, "本机还运行着另一个 keepalived：请用 -f "+file+" 检查它")
			}
		}
	}

	return s
}

func (s *source) readDataPath(ctx context.Context, r *Report) {
	table := &doctor.DataPath{}
	d, err := table.Read(ctx)
	if err != nil {
		r.incomplete(err)
	} else if len(d.Services) == 0 {
		return
	} else {
		s.Director = *d
		s.table = table
	}

	if !r.Has(DroverDirector) {
		r.Roles = append(r.Roles, DataPath)
	}
}

// DefaultFile returns the keepalived.conf that a daemon would read by default, or "" if there is none.
func DefaultFile() string {
	for _, file := range defaultFiles {
		if _, err := os.Stat(file); err == nil {
			return file
		}
	}
	return ""
}

// readFile loads the configuration. Without a daemon, the default file counts only if it has a service of the table:
// it may be left over, or belong to another network namespace.
func (s *source) readFile(r *Report, o *Options) error {
	if o.Config != nil {
		s.Config = o.Config
		r.Config = o.Config.File
		return nil
	}

	file, id := o.File, o.ID
	if s.daemon != nil {
		file = cmp.Or(file, s.daemon.file)
		id = cmp.Or(id, s.daemon.id)
	} else if o.Snapshot != nil {
		file = cmp.Or(file, o.Snapshot.Config)
	}

	guessed := file == ""
	file = cmp.Or(file, DefaultFile())
	if file == "" || guessed && len(s.Services) == 0 {
		return nil
	}

	c, findings, err := loadRegular(file, id)
	switch {
	case guessed && (err != nil || !s.sharesService(c)):
		return nil
	case err != nil && o.File != "":
		return err
	case err != nil:
		r.incomplete(err)
		return nil
	}

	if s.daemon != nil && s.daemon.vrrpOnly {
		c.VirtualServers = nil
	} else if s.daemon != nil && s.daemon.checkOnly {
		c.VRRP = vrrpconf.VRRP{}
	}

	if o.Snapshot != nil {
		c = discovery.Merge(c, o.Snapshot.Discoveries)
	}

	s.Config = c
	s.Findings = findings
	r.Config = file

	if s.daemon == nil && o.Snapshot == nil {
		s.daemonStopped(r)
	}

	return nil
}

// loadRegular loads a configuration. It refuses a pipe or a device, because reading one may never end.
func loadRegular(file, id string) (*config.Config, []syntax.Finding, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, nil, fmt.Errorf("%s: expected a regular file", file)
	}
	return parts.Load(file, config.Options{ID: id})
}

func (s *source) sharesService(c *config.Config) bool {
	return slices.ContainsFunc(c.VirtualServers, func(v config.VirtualServer) bool {
		return slices.ContainsFunc(s.Services, func(o lvs.ServiceState) bool {
			return slices.Contains(v.Services, o.ServiceKey)
		})
	})
}

func (s *source) daemonStopped(r *Report) {
	r.Roles = append(r.Roles, FileOnly)
	r.Add(problem.DaemonStopped, status.Values{
		"command": "systemctl start " + r.unit(),
		"journal": "journalctl -u " + r.unit(),
	})
}
