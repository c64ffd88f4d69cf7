package daemon

import (
	"context"

	"github.com/drover-lvs/drover/internal/config"
)

// A Finder is a part that knows real servers which the file does not name. All parts get the configuration with those
// servers in it.
type Finder interface {
	// WithFound returns the file's configuration with the found servers added. It is called before the part runs, too.
	WithFound(file *config.Config) *config.Config
}

// A ServerSetter is a part that follows the found servers between reloads. SetServers gets a
// configuration that differs from the previous one in its real servers only.
type ServerSetter interface{ SetServers(*config.Config) }

// adopt makes file, with the found servers, the configuration in effect, and returns that.
func (d *Director) adopt(file *config.Config) *config.Config {
	d.file = file
	d.config = file
	for _, f := range partsThatAre[Finder](d) {
		d.config = f.WithFound(d.config)
	}
	return d.config
}

// RefreshServers puts a change of the found servers into effect. It is no reload: the file is not
// read, and VRRP and the other parts that are no ServerSetter don't notice.
func (d *Director) RefreshServers(ctx context.Context) error {
	return d.inTurn(ctx, func() {
		c := d.adopt(d.file)
		for _, p := range d.vital {
			if s, ok := p.(ServerSetter); ok {
				s.SetServers(c)
			}
		}

		for _, r := range d.runners {
			if s, ok := r.part.self().(ServerSetter); ok {
				r.guard("SetServers", func() { s.SetServers(c) })
			}
		}
	})
}
