package pool

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestECMPKeepsServers: a server that is out stays for the connections of other directors, but
// keeps no persistent client.
func TestECMPKeepsServers(t *testing.T) {
	for _, c := range []struct {
		protocol     lvs.Protocol
		states, want string
	}{
		{lvs.TCP, "+-", "11=5 12=0 99=0"},
		{lvs.TCP, "--", "11=0 12=0 99=1"},
		{lvs.UDP, "+-", "11=5"},
	} {
		vs := web(server(11, 5), server(12, 5))
		vs.Template.Flags = lvs.ECMP
		vs.Services[0].Protocol = c.protocol
		vs.Sorry = new(server(99, 1))

		state, _ := Next(vs, NewState(vs), alive(c.states))
		services := Services(vs, state, alive(c.states))
		if got := text(services); got != c.want {
			t.Errorf("%v %s: got %s, want %s", c.protocol, c.states, got, c.want)
		}

		for _, d := range services[0].Destinations {
			if d.Failed != (d.Weight == 0) {
				t.Errorf("%v %s: %v has weight %d, and Failed is %v", c.protocol, c.states, d.Addr, d.Weight, d.Failed)
			}
		}
	}
}
