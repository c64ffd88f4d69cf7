package datapath

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// countedEvents is how many packets and turns of the timer TestCountsOnTwoCPUs sends from each CPU.
const countedEvents = 50_000

// countedTurns is how many turns of the timer there are at least: on a busy machine the packets go on until then.
const countedTurns = 300

// TestCountsOnTwoCPUs: after 100,000 random packets of clients and servers from two CPUs, while connections
// run out and servers are deleted and come back, every server's ActiveConn and InactConn are those of a
// recount, and zero when the last connection has ended.
func TestCountsOnTwoCPUs(t *testing.T) {
	t.Run("exact", func(t *testing.T) { countOnTwoCPUs(t, "0") })
	t.Run("in batches", func(t *testing.T) { countOnTwoCPUs(t, "1") })
}

func countOnTwoCPUs(t *testing.T, batchRate string) {
	// The timer's goroutine must run beside the two workers. With a GOMAXPROCS of 2 it would wait for
	// their preemption, and the workers would send for seconds until it has had its turns.
	if procs := runtime.GOMAXPROCS(0); procs < 3 {
		runtime.GOMAXPROCS(3)
		defer runtime.GOMAXPROCS(procs)
	}

	r := newRig(t, 1024)
	r.tune("batch_rate", batchRate)
	r.shortTimeouts()

	services := crewServices()
	for i, s := range services {
		// With these, two CPUs that begin the same connection choose different servers.
		r.serve(s, []string{"rr", "wlc", "lc", "wrr"}[i])
	}

	seed := newSeed()
	random := rand.New(rand.NewPCG(seed, 2))
	var turns atomic.Int64
	r.onTwoCPUs(t, seed, func(w *worker) error {
		for n := 0; n < countedEvents || turns.Load() < countedTurns; n++ {
			if err := w.any(services[w.random.IntN(len(services))]); err != nil {
				return err
			}
		}
		return nil
	}, func() error {
		turns.Add(1)
		if random.IntN(10) == 0 {
			if err := r.replace(services[random.IntN(len(services))], random); err != nil {
				return err
			}
		}

		return r.pass(100)
	})

	last := &worker{rig: r, random: random}
	for range 1000 { // with the clock at rest, so that some are left
		must.NoError(t, last.any(services[random.IntN(len(services))]))
	}

	outcomes := r.outcomes()
	t.Logf("outcomes %v", outcomes)

	for _, needed := range []string{"forward route", "forward masq_in", "forward masq_out", "drop server_gone"} {
		if outcomes[needed] == 0 {
			t.Errorf("no packet ended as %q", needed)
		}
	}

	open, err := r.table.Connections()
	must.NoError(t, err)
	if len(open) == 0 {
		t.Error("no connection is left to be recounted")
	}

	wrong := r.auditCounts()
	r.expireAll()
	wrong = slices.Concat(wrong, r.auditCounts(), r.auditEmpty())
	if wrong != nil {
		t.Errorf("seed %d: %q", seed, wrong)
	}

	r.emptyTrash()
	for slot := range r.table.destConns.len() {
		if word := r.table.destConns.at(uint32(slot)).Word; word != 0 {
			t.Errorf("slot %d still counts %#x", slot, word)
		}
	}
}

// any sends one packet of a client or a server, wherever it goes.
func (w *worker) any(s crewService) error {
	client := w.client(s.key.Family)
	f := flow{s.key.Protocol, client, s.key.Addr}
	ifindex := w.front
	mac := frontMAC
	if s.forwarding == lvs.Masquerade && w.random.IntN(3) == 0 {
		f = s.reply(s.servers[w.random.IntN(len(s.servers))], client)
		ifindex = w.back
		mac = backMAC
	}

	_, _, err := w.inject(ifindex, f.frame(mac, w.flags()))
	return err
}

// replace deletes a server and adds one: often the same, which comes back with its connections.
func (r *rig) replace(s crewService, random *rand.Rand) error {
	state, err := r.table.Service(s.key)
	if err != nil {
		return err
	}

	if n := len(state.Destinations); n > 3 {
		if err := r.table.DeleteDestination(s.key, state.Destinations[random.IntN(n)].Addr); err != nil {
			return err
		}
		if random.IntN(2) == 0 {
			return nil
		}
	}

	back := lvs.Destination{Addr: s.servers[random.IntN(len(s.servers))], Forwarding: s.forwarding, Weight: 1}
	if err := r.table.AddDestination(s.key, back); err != nil && err != lvs.ErrDestinationExists { //nolint:errorlint // it comes bare
		return err
	}

	return nil
}
