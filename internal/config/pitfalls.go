package config

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Pitfall is a setting that Load has warned of and ignored, and that clients may notice. Either Instance or Service
// and Server are set.
type Pitfall struct {
	At       syntax.Position
	Instance string // it has nopreempt and state MASTER
	Service  netip.AddrPort
	Server   netip.AddrPort // as written: DR and TUN can't send the service's packets to this port
}

// Pitfalls returns the ignored settings that clients may notice.
func (c *Config) Pitfalls() []Pitfall { return c.pitfalls }
