package vrrpconf

import (
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// An InterfaceDelay is a line of interface_up_down_delays: how long a link's new state must last to count.
type InterfaceDelay struct {
	At       syntax.Position
	Name     string
	Down, Up time.Duration
}

// readDelay reads "NAME DOWN [UP]", in seconds.
func (b *Builder) readDelay(s *syntax.Statement) {
	if len(s.Words) < 2 {
		return // keepalived says nothing of it
	}

	d := InterfaceDelay{At: s.At, Name: s.Keyword()}
	var ok bool
	d.Down, ok = b.Timer(s, 0, 255*time.Second)
	if !ok {
		return
	}

	d.Up = d.Down
	if len(s.Words) > 2 {
		up := syntax.Statement{At: s.At, Words: s.Words[1:]}
		d.Up, ok = b.Timer(&up, 0, 255*time.Second)
		if !ok {
			return
		}
	}

	b.result.Delays = append(b.result.Delays, d)
}
