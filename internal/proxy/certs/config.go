package certs

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A Config has the certificates of one configuration.
type Config struct {
	model     *model.Config
	table     *route.Table
	files     []*file
	autos     []*auto // in the order of the configuration
	autoNamed map[string]*auto
	bySite    [][]*slot
	sitesAt   map[string][]int // the sites on each TLS listener
	plain     bool             // some listener has HTTP without TLS
	index     atomic.Pointer[index]

	authority *authority // nil without automatic certificates
	peers     []*peer
}

// Prepare reads the files that a configuration names. It changes nothing, and contacts no other
// machine. Calls of Prepare and Set must not overlap.
func (m *Manager) Prepare(from *model.Config, table *route.Table) (c *Config, err error) {
	c = &Config{
		model:     from,
		table:     table,
		autoNamed: map[string]*auto{},
		bySite:    make([][]*slot, len(from.Sites)),
		sitesAt:   map[string][]int{},
	}

	files := map[model.Certificate]*file{}
	roots := servedRoots(table)
	var bad model.FileErrors
	for i := range from.Sites {
		site := &from.Sites[i]
		for _, wanted := range site.Certificates {
			if wanted.Auto {
				c.bySite[i] = append(c.bySite[i], m.addAutos(c, site)...)
				continue
			}

			f := files[wanted]
			if f == nil {
				f = &file{Certificate: wanted, at: site.At}
				_, err = f.refresh(time.Now())
				if err == nil {
					err = roots.refuse(cmp.Or(f.KeyFile, f.File))
				}
				if err != nil {
					bad = append(bad, model.FileError{
						At:  site.At,
						Err: fmt.Errorf("certificate %w", m.options.Advise(err)),
					})
				}

				files[wanted] = f
				c.files = append(c.files, f)
			}

			c.bySite[i] = append(c.bySite[i], &f.slot)
		}

		for _, l := range site.Listen {
			c.plain = c.plain || !l.TLS && !site.TCP
			if l.TLS {
				c.sitesAt[l.Address] = append(c.sitesAt[l.Address], i)
			}
		}
	}

	if bad != nil {
		return nil, bad
	}

	if len(c.autos) > 0 {
		if c.authority, err = m.prepareAuthority(from.ACME); err != nil {
			return nil, fmt.Errorf("acme: ca_file %w", m.options.Advise(err))
		}
	}

	// Keys stay in the store after the last "certificate auto" has gone.
	if err := roots.refuse(string(m.store)); err != nil && m.store != "" && (len(c.autos) > 0 || m.store.exists()) {
		return nil, fmt.Errorf("the store of certificates %w", err)
	}

	if c.peers, err = m.preparePeers(from.Peers, roots); err != nil {
		return nil, fmt.Errorf("peers: %w", m.options.Advise(err))
	}

	c.reindex()
	return c, nil
}

// addAutos returns a slot for each exact host name of a site. A name keeps its state over reloads.
func (m *Manager) addAutos(c *Config, site *model.Site) (slots []*slot) {
	for _, name := range site.Hosts {
		if _, err := netip.ParseAddr(name); err == nil || isPattern(name) {
			continue
		}

		if c.autoNamed[name] == nil {
			a := m.config.Load().autoNamed[name]
			if a == nil {
				a = &auto{name: name}
				m.restore(a)
			}

			c.autoNamed[name] = a
			c.autos = append(c.autos, a)
		}

		slots = append(slots, &c.autoNamed[name].slot)
	}

	return slots
}

func isPattern(name string) bool { return strings.ContainsAny(name, `*?[\`) }
