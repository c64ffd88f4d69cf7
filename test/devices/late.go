package devices

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// CheckLateDevice makes the link to a server after the last command that changes the data path. What is counted as
// forwarded must arrive. Call it while there is no other traffic.
func (s *Site) CheckLateDevice(t *testing.T, in, out Kind) {
	const port, datagrams = 9000, 20
	v := service{vip: netip.AddrPortFrom(vips[lab.V4], port)}
	s.Director.run(t, s.program+" ipvsadm -R", fmt.Sprintf("-A -u %v -s rr\n-a -u %[1]v -r %v -g",
		v.vip, (s.last+1).addr(far, lab.V4)))
	s.join(t, out, s.Director, s.server)
	s.client.routeBy(t, s.front[in])

	client, server := s.udpSockets(t, v)
	for deadline := time.Now().Add(waitTimeout); ; { // until the link is up, and its neighbour known
		must.NoError(t, server.SetDeadline(time.Now().Add(time.Second)))
		if err := Echo(client, server, 10, 1); err == nil {
			break
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}

	before := s.forwarded(t)
	deadline := time.Now().Add(waitTimeout)
	must.NoError(t, errors.Join(client.SetDeadline(deadline), server.SetDeadline(deadline)))

	for range datagrams {
		must.NoError(t, Echo(client, server, 10, 1))
	}

	if n := s.forwarded(t) - before; n != datagrams {
		t.Errorf("%d datagrams arrived, and %d are counted as forwarded", datagrams, n)
	}
}

func (s *Site) forwarded(t *testing.T) (n int) {
	t.Helper()

	var status struct {
		Counters []struct {
			Verdict string
			Value   int
		}
	}

	must.NoError(t, json.Unmarshal([]byte(s.Director.run(t, s.program+" datapath status --json")), &status))
	for _, counter := range status.Counters {
		if counter.Verdict == "forward" {
			n += counter.Value
		}
	}

	return n
}
