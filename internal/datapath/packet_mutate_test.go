package datapath

import (
	"bytes"
	"encoding/hex"
	"flag"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	mutatedFrames = 500_000 // at each hook; a tenth under -short
	unknownPort   = 83      // of a service whose server's MAC is unknown
)

var frameSeed = flag.Uint64("frame-seed", 0, "seed of TestMutatedFrames; 0: see newSeed")

// corpus has a frame of every kind that the other tests send.
func corpus(t *testing.T) [][]byte {
	t.Helper()

	var all [][]byte
	for _, f := range families {
		for _, row := range slices.Concat(f.otherFrames(t), f.familyFrames(t), f.malformedFrames(t)) {
			all = append(all, row.frame)
		}

		for _, p := range protocols {
			for _, port := range []uint16{routePort, masqPort, emptyPort, drainedPort, unknownPort} {
				syn := f.request(p, port)
				ack := f.request(p, port)
				last := f.request(p, port)
				ack.flags = "A"
				last.hops = 1
				all = append(all, syn.frame(t), ack.frame(t), last.frame(t))
			}

			in := f.datagram(p, masqPort)
			reply := f.reply(p)
			all = append(all, reply.frame(t))
			all = append(all, in.fragments(t, cuts...)...)
			all = append(all, f.request(p, masqPort).with(longOptions).frame(t))
			all = append(all, reply.with(shortOptions).frame(t))
			all = append(all, in.with(shortOptions).fragments(t, cuts...)...)
			reply.payload = in.payload
			all = append(all, reply.fragments(t, cuts...)...)
			for _, e := range f.errors() {
				e.source = routerMAC
				e.destination = frontMAC
				e.from = f.router
				e.to = f.vip
				e.hops = 9
				e.quote = f.quoteOf(t, f.toClient(f.reply(p)), 8)
				all = append(all, e.frame(t))
				e.source = serverMAC(2)
				e.destination = backMAC
				e.from = f.server
				e.to = f.client
				e.quote = f.quoteOf(t, f.toServer(f.request(p, masqPort), lvs.Masquerade), 40)
				all = append(all, e.frame(t))
				e.quote = f.toServer(f.request(p, masqPort), lvs.Masquerade).with(shortOptions).quote(t)
				all = append(all, shortOptions.intoFrame(e.frame(t)))
			}
		}
	}

	return all
}

// A mutator makes frames that are almost valid.
type mutator struct {
	*rand.Rand
	corpus [][]byte
}

const mutatedLength = 600 // at most

func (m mutator) pick() []byte { return m.corpus[m.IntN(len(m.corpus))] }

// frame mutates one into the buffer, a few times over.
func (m mutator) frame(buffer []byte) []byte {
	out := append(buffer[:0], m.pick()...)
	for range m.IntN(4) {
		out = m.mutate(out)
	}
	return append(out, make([]byte, max(0, ethernetHeader-len(out)))...) // the kernel takes no less
}

const ethernetHeader = 14

func (m mutator) mutate(out []byte) []byte {
	switch m.IntN(6) {
	case 0: // a bit
		out[m.IntN(len(out))] ^= 1 << m.IntN(8)
	case 1: // a byte of the headers
		out[m.IntN(min(len(out), 74))] = byte(m.Uint32())
	case 2: // an extreme byte
		out[m.IntN(len(out))] = []byte{0, 1, 0x7f, 0x80, 0xff}[m.IntN(5)]
	case 3: // cut
		out = out[:1+m.IntN(len(out))]
	case 4: // longer
		out = append(out, make([]byte, m.IntN(mutatedLength-len(out)+1))...)
	case 5: // spliced
		tail := m.pick()
		at := m.IntN(min(len(out), len(tail)))
		out = append(out[:at], tail[at:]...)
	}

	return out
}

// TestMutatedFrames: every frame is passed unchanged, sent or dropped, and is counted once under that verdict. None
// aborts or counts as an internal error.
func TestMutatedFrames(t *testing.T) {
	r := newTunnelScene(t)
	seed := *frameSeed
	if seed == 0 {
		seed = newSeed()
	}

	t.Logf("go test -run %s -frame-seed %d", t.Name(), seed)

	for _, f := range families {
		for _, p := range protocols {
			unknown := f.destination(unknownPort, lvs.DirectRoute, 1)
			unknown.Addr = netip.AddrPortFrom(f.backRouter.Next(), unknownPort)
			r.addService(f.service(p, unknownPort), unknown)
		}
	}

	m := mutator{rand.New(rand.NewPCG(seed, 0)), slices.Concat(corpus(t), tunnelCorpus(t))}
	for _, valid := range m.corpus { // the connections that others are about
		r.receive(r.front, valid)
	}

	before := r.verdicts()
	got := map[string]uint64{}
	in := make([]byte, 0, mutatedLength)

	frames := mutatedFrames
	if testing.Short() {
		frames /= 10
	}

	for i := range frames {
		if i%1000 == 0 {
			r.turn(150) // connections expire meanwhile, and next hops are asked for again
		}

		frame := m.frame(in)
		port := r.front
		if bytes.HasPrefix(frame, backMAC) != (m.IntN(16) == 0) {
			port = r.back
		}

		got[r.verdictOf(frame, port)]++
	}

	want := r.verdicts()
	for verdict, n := range before {
		want[verdict] -= n
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("frames by verdict (-counted +given):\n%s", diff)
	}
	if n := r.outcomes()["drop internal"] + r.outcomes()["drop resize"]; n != 0 {
		t.Errorf("%d frames found a defect", n)
	}

	t.Log(r.outcomes())
}

// verdictOf returns what the program did with a frame: "pass", "send" or "drop".
func (r *rig) verdictOf(frame []byte, port int) string {
	r.t.Helper()

	verdict, out, err := r.run(port, frame, false)
	if err != nil {
		r.t.Fatalf("%v, for\n%s", err, hex.Dump(frame))
	}

	switch verdict {
	case xdpPass:
		if r.tc == nil && !bytes.Equal(out[6:12], frame[6:12]) && out[6]&1 != 0 {
			return "send" // handed to TC
		}
		if !bytes.Equal(out, frame) {
			r.t.Fatalf("passed, but changed:\n%s\n%s", hex.Dump(frame), hex.Dump(out))
		}

		return "pass"

	case xdpTX, xdpRedirect:
		return "send"

	case xdpDrop:
		return "drop"
	}

	r.t.Fatalf("verdict %d for\n%s", verdict, hex.Dump(frame))
	return ""
}

// verdicts adds up the outcomes by what is done with the frame.
func (r *rig) verdicts() map[string]uint64 {
	r.t.Helper()

	sums := map[string]uint64{"pass": 0, "send": 0, "drop": 0}
	for name, n := range r.outcomes() {
		verdict, _, _ := strings.Cut(name, " ")
		switch {
		case verdict == verdictForward || verdict == verdictAnswer || name == "hold cut":
			verdict = "send"
		case name == "hold replay" && r.tc == nil: // on to TC
			verdict = "pass"
		case verdict == verdictHold: // a copy goes on
			verdict = "drop"
		}

		sums[verdict] += n
	}

	return sums
}
