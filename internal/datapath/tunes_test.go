package datapath

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// tune sets one, as text.
func (r *rig) tune(name, value string) {
	r.t.Helper()
	tune, err := ParseTune(name, value)
	must.NoError(r.t, err)
	must.NoError(r.t, r.table.SetTunes(tune))
}

// tuned returns a tune's value, which the timer may have moved.
func (r *rig) tuned(name string) int32 {
	for _, tune := range r.table.Tunes() {
		if tune.Name == name {
			return tune.Value
		}
	}

	r.t.Fatalf("no tune %s", name)
	return 0
}

// clients returns flows of so many clients of a service.
func clients(service lvs.ServiceKey, first, n int) (all []flow) {
	for i := range n {
		all = append(all, flow{service.Protocol, clientOf(lvs.IPv4, 0, uint16(1024+first+i)), service.Addr})
	}
	return all
}

// seconds lets time pass, with a turn of the timer in each.
func (r *rig) seconds(n int) {
	for range n {
		r.turn(1000)
	}
}

// TestDropPacket: drop_packet 3 drops each so many-th new connection, and no packet of others; 1 begins when
// memory is scarce, is 2 as long as it is, and ends with it.
func TestDropPacket(t *testing.T) {
	r := newRig(t, 1024)
	key, _ := r.stateService("192.0.2.101:80", lvs.TCP, lvs.DirectRoute)

	begin := func(flows []flow) (dropped int) {
		for _, f := range flows {
			if verdict, _ := r.receive(r.front, f.frame(frontMAC, flagSYN)); verdict == xdpDrop {
				dropped++
			} else {
				r.establish(f)
			}
		}

		return dropped
	}

	r.tune("drop_packet", "3")
	r.tune("am_droprate", "5")
	r.seconds(2)
	if n := begin(clients(key, 0, 100)); n != 20 {
		t.Errorf("%d of 100 were dropped, want 20", n)
	}

	r.tune("drop_packet", "1")
	r.tune("amemthresh", "600")
	r.seconds(2)
	if n := begin(clients(key, 100, 400)); n != 0 || r.tuned("drop_packet") != 1 {
		t.Errorf("%d were dropped while memory was there; drop_packet is %d", n, r.tuned("drop_packet"))
	}

	r.seconds(2)
	if n := begin(clients(key, 500, 100)); n == 0 || n == 100 || r.tuned("drop_packet") != 2 {
		t.Errorf("%d of 100 were dropped with scarce memory; drop_packet is %d", n, r.tuned("drop_packet"))
	}

	r.expireAll()
	r.seconds(2)
	if n := begin(clients(key, 600, 100)); n != 0 || r.tuned("drop_packet") != 1 {
		t.Errorf("%d were dropped when memory was there again; drop_packet is %d", n, r.tuned("drop_packet"))
	}
}

// TestDropEntry: drop_entry ends half-open connections before their time, and no others.
func TestDropEntry(t *testing.T) {
	r := newRig(t, 1024)
	key, _ := r.stateService("192.0.2.101:80", lvs.TCP, lvs.DirectRoute)
	for i, f := range clients(key, 0, 64) {
		r.follow(f, flagSYN)
		if i%4 == 0 {
			r.establish(f)
		}
	}

	count := func() string {
		all, err := r.table.Connections()
		must.NoError(t, err)

		states := map[string]int{}
		for _, c := range all {
			states[lvs.StateName(lvs.TCP, c.State)]++
		}

		return fmt.Sprint(states)
	}

	r.seconds(20)
	if got := count(); got != "map[ESTABLISHED:16 SYN_RECV:48]" {
		t.Errorf("without drop_entry, after 20 s: %s", got)
	}

	r.tune("drop_entry", "3")
	r.seconds(36) // SYN_RECV lasts for 60 s
	if got := count(); got != "map[ESTABLISHED:16]" {
		t.Errorf("with drop_entry for 36 s: %s", got)
	}
}

// TestSecureTCP: with secure_tcp a client's word does not open a connection by NAT; the server's does.
func TestSecureTCP(t *testing.T) {
	r := newRig(t, 64)
	key, server := r.stateService("192.0.2.101:80", lvs.TCP, lvs.Masquerade)
	for mode, want := range map[string]lvs.State{"0": lvs.StateEstablished, "3": lvs.StateSynRecv} {
		r.tune("secure_tcp", mode)
		r.seconds(2)
		f := clients(key, 0, 1)[0]
		r.clientPackets(f, flagSYN, flagACK)
		if got := r.only().State; got != want {
			t.Errorf("secure_tcp %s: the client's ACK led to %v, want %v", mode, got, want)
		}

		back := flow{lvs.TCP, server, f.from}
		for _, flags := range []byte{flagSYN | flagACK, flagACK} {
			if verdict, _ := r.receive(r.back, back.frame(backMAC, flags)); verdict != xdpRedirect {
				t.Fatalf("the server's answer: verdict %d", verdict)
			}
		}

		if got := r.only().State; got != lvs.StateEstablished {
			t.Errorf("secure_tcp %s: the server's ACK led to %v", mode, got)
		}

		r.expireAll()
	}
}

// TestLocalityExpires: lblc forgets a destination that was not used for lblc_expiration.
func TestLocalityExpires(t *testing.T) {
	r := newRig(t, 1024)
	key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.101:80"), Family: lvs.IPv4}
	must.NoError(t, r.table.AddService(lvs.Service{ServiceKey: key, Scheduler: "lblc"}))

	for n := range 2 {
		must.NoError(t, r.table.AddDestination(key, lvs.Destination{Addr: realServer(n, lvs.IPv4), Forwarding: lvs.Masquerade, Weight: 10}))
	}

	flows := clients(key, 0, 3)
	first, _ := r.connect(flows[0])
	r.seconds(5)
	if again, _ := r.connect(flows[1]); again != first {
		t.Errorf("after 5 s the destination went from %v to %v", first, again)
	}

	r.tune("lblc_expiration", "10")
	r.seconds(11)
	if other, _ := r.connect(flows[2]); other == first {
		t.Errorf("after 11 s without use, of 10, the destination is still at %v", first)
	}
}

// TestRunEstimation: without it rates stay as they are.
func TestRunEstimation(t *testing.T) {
	r := newRig(t, 1024)
	key, _ := r.stateService("192.0.2.101:80", lvs.TCP, lvs.DirectRoute)
	rate := func() lvs.Rate {
		s, err := r.table.Service(key)
		must.NoError(t, err)
		return s.Stats.Rate
	}

	r.seconds(4)
	for _, f := range clients(key, 0, 200) {
		r.follow(f, flagSYN)
	}

	r.seconds(4)
	counted := rate()
	r.tune("run_estimation", "0")
	r.seconds(10)
	if kept := rate(); counted == (lvs.Rate{}) || kept != counted {
		t.Errorf("without estimation the rate went from %+v to %+v", counted, kept)
	}

	r.tune("run_estimation", "1")
	r.seconds(10)
	if now := rate(); now == counted {
		t.Errorf("with estimation again the rate stays %+v", now)
	}
}

// TestScheduleICMP: an error of no connection that quotes what a VIP sent finds a server with schedule_icmp, and is the
// host's without.
func TestScheduleICMP(t *testing.T) {
	r := newScene(t)
	r.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		e := f.unreachable
		e.source = routerMAC
		e.destination = frontMAC
		e.hops = 50
		e.from = f.router
		e.to = f.vip
		e.quote = f.quoteOf(t, turned(f.request(p, routePort)), 8)
		r.tune("schedule_icmp", "0")
		r.passes("without schedule_icmp", r.front, e.frame(t))
		r.tune("schedule_icmp", "1")
		r.wants("with schedule_icmp", r.front, e.frame(t), xdpRedirect, e.sent(backMAC, serverMAC(2)).frame(t))
	})
}
