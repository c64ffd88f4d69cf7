package devices

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// Virtual are the rows that need no card, and no module beyond those of a small kernel.
var Virtual = []Row{
	{In: Direct, Out: Direct, Tunnels: true},
	{In: Veth, Out: Veth, Tunnels: true},
	{In: BigTCP, Out: Veth},
	{In: GRO, Out: GRO, Tunnels: true},
	{In: Bridge, Out: Bridge},
	{In: Macvlan, Out: Macvlan},
	{In: Tap, Out: Tap},
	{In: Veth, Out: Tun},
}

// Load gives the director its services by ipvsadm, which loads the data path. Then it checks the hooks.
func (s *Site) Load(t *testing.T) {
	t.Cleanup(func() {
		if t.Failed() {
			director, _ := s.Director.try(s.program+" datapath status", "")
			server, _ := s.server.try(s.program+" realserver status", "")
			t.Log(director, server)
		}
		s.Director.run(t, s.program+" datapath unload")
	})

	s.Director.run(t, s.program+" ipvsadm -R", strings.TrimSpace(s.Rules()))
	for _, l := range []link{s.front[Prepared], s.back[Prepared]} {
		if l != 0 {
			s.Director.run(t, s.program+" datapath load --hook xdp --interface "+l.device())
		}
	}

	t.Run("hooks", s.checkHooks)
}

// checkHooks: director and server have found every device, and chosen its hook.
func (s *Site) checkHooks(t *testing.T) {
	director := s.hooks(t, s.Director, "datapath")
	server := s.hooks(t, s.server, "realserver")

	for _, links := range []map[Kind]link{s.front, s.back} {
		for kind, l := range links {
			if got := director[l.device()]; got != kind.hook() {
				t.Errorf("the director's hook on %s is %q, want %s", kind, got, kind.hook())
			}
		}
	}

	for kind, l := range s.back {
		if got := server[l.device()]; got != kind.hook() && kind != Prepared {
			t.Errorf("the server's hook on %s is %q, want %s", kind, got, kind.hook())
		}
	}
}

// hooks reads them from a status, by interface.
func (s *Site) hooks(t *testing.T, h Host, command string) map[string]string {
	t.Helper()

	var status struct{ Interfaces []struct{ Name, Hook string } }
	must.NoError(t, json.Unmarshal([]byte(h.run(t, s.program+" "+command+" status --json")), &status))

	hooks := map[string]string{}
	for _, i := range status.Interfaces {
		hooks[i.Name] = i.Hook
	}

	return hooks
}

// CheckRefused makes a device without Ethernet headers by a command of ip(8). Director and server
// must refuse it, in one line that says why.
func (s *Site) CheckRefused(t *testing.T, device, add string) {
	t.Helper()

	for h, command := range map[Host]string{s.Director: "datapath load", s.server: "realserver up --vip 192.0.2.100 --tunnel xdp"} {
		h.ip(t, "%s", add)

		out, err := h.try(s.program+" "+command+" --interface "+device, "")
		if err == nil ||
			strings.Count(out, "\n") != 1 ||
			!strings.Contains(out, device) ||
			!strings.Contains(out, "Ethernet") {
			t.Errorf("%s on %s: %v, and it printed %q; want a refusal in one line", command, device, err, out)
		}
	}
}
