package dump

import (
	"io"

	"github.com/drover-lvs/drover/internal/config"
)

// A Session holds the local and the remote state of a BFD session. Each is "AdminDown", "Down", "Init" or "Up".
type Session struct{ Local, Remote string }

// Neighbours writes the bfd_instances in the format of keepalived's dump, with the state of each that has a
// session.
func Neighbours(w io.Writer, c *config.Config, sessions map[string]Session) error {
	var d dumper
	if len(c.BFD) > 0 {
		d.line("------< BFD Topology >------")
	}

	for i := range c.BFD {
		d.neighbour(&c.BFD[i])
		if s, ok := sessions[c.BFD[i].Name]; ok {
			d.line("   local state = %s", s.Local)
			d.line("   remote state = %s", s.Remote)
		}
	}

	_, err := io.WriteString(w, d.String())
	return err
}

func (d *dumper) neighbour(x *config.BFD) {
	yes := func(b bool) string { return choose(b, "Yes", "No") }
	d.line(" BFD Instance = %s", x.Name)
	d.line("   Neighbor IP = %s", x.Neighbour)

	if x.Source.IsValid() {
		d.line("   Source IP = %s", x.Source)
	}

	d.line("   Required min RX interval = %s", micro(x.MinRx))
	d.line("   Desired min TX interval = %s", micro(x.MinTx))
	d.line("   Desired idle TX interval = %s", micro(x.IdleTx))
	d.line("   Detection multiplier = %d", x.Multiplier)
	d.line("   %s = %d", choose(x.Neighbour.Is4(), "TTL", "hoplimit"), x.TTL)
	d.line("   max_hops = %d", x.MaxHops)
	d.line("   passive = %v", x.Passive)
	d.line("   send event to VRRP process = %s", yes(x.ForVRRP))
	d.line("   send event to checker process = %s", yes(x.ForServers))
}
