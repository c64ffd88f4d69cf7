package realserver

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/gopacket/gopacket"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

const outerHeaders = 14 + 20

// newFragmentRig returns a rig whose packets all come on one CPU. The thread ends with the test.
func newFragmentRig(t *testing.T) *rig {
	t.Helper()

	runtime.LockOSThread()
	var allowed, one unix.CPUSet
	must.NoError(t, unix.SchedGetaffinity(0, &allowed))

	for cpu := 0; one.Count() == 0; cpu++ {
		if allowed.IsSet(cpu) {
			one.Set(cpu)
		}
	}

	must.NoError(t, unix.SchedSetaffinity(0, &one))
	return newRig(t)
}

func (r *rig) forgetFragments() {
	r.t.Helper()
	for _, m := range []*ebpf.Map{r.objects.Partials, r.twin.Partials} {
		must.NoError(r.t, m.Put(uint32(0), [][]byte{make([]byte, m.ValueSize())})) // other CPUs get zeros too
	}
}

// fragmentOf returns the fragment with these bytes of the outer payload. The programs don't read its header checksum.
func fragmentOf(whole []byte, id uint16, from, to int) []byte {
	f := slices.Concat(whole[:outerHeaders], whole[outerHeaders+from:outerHeaders+to])
	offset := uint16(from / 8)
	if outerHeaders+to < len(whole) {
		offset |= 0x2000
	}

	binary.BigEndian.PutUint16(f[16:], uint16(20+to-from))
	binary.BigEndian.PutUint16(f[18:], id)
	binary.BigEndian.PutUint16(f[20:], offset)

	return append(f, make([]byte, max(60-len(f), 0))...) // Ethernet's padding
}

// fragments cuts a frame's outer payload at the given offsets.
func fragments(whole []byte, id uint16, at ...int) (all [][]byte) {
	at = slices.Concat([]int{0}, at, []int{len(whole) - outerHeaders})
	for i := range at[1:] {
		all = append(all, fragmentOf(whole, id, at[i], at[i+1]))
	}
	return all
}

// delivered runs the frames, and returns those that the host gets.
func (r *rig) delivered(frames ...[]byte) (all [][]byte) {
	r.t.Helper()

	for _, f := range frames {
		if verdict, out := r.run(f); verdict == xdpPass {
			all = append(all, out)
		}
	}

	return all
}

// TestReassemble cuts each kind of tunnel packet at random places. Fragments that overtake the
// first one go to the host too.
func TestReassemble(t *testing.T) {
	r := newFragmentRig(t)
	random := rand.New(rand.NewPCG(1, 2))
	id := uint16(0)
	for _, w := range tunnels {
		for _, in := range families {
			for range 30 {
				packet := inner(t, in, in.vip, 0, 100+random.IntN(1850))
				whole := w.wrap(t, v4, in, 0, packet)
				var cuts []int
				for at := 64 + 8*random.IntN(8); at < len(whole)-outerHeaders; at += 8 + 8*random.IntN(100) {
					cuts = append(cuts, at)
				}

				id++
				all := fragments(whole, id, cuts...)
				first := all[0]
				random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

				early := all[:slices.IndexFunc(all, func(f []byte) bool { return &f[0] == &first[0] })]
				want := slices.Concat(early, [][]byte{frame(t, in, packet)})
				check(t, fmt.Sprintf("%s, %s, cut at %v", w.name, in.name, cuts), want, r.delivered(all...))
			}
		}
	}
}

func TestOddFragments(t *testing.T) {
	const ect0, ce = 2, 3
	packet := inner(t, v4, v4.vip, ect0, 1000)
	whole := tunnels[0].wrap(t, v4, v4, ect0, packet)
	want := frame(t, v4, packet)
	a := fragments(whole, 1, 400, 800)
	b := fragments(whole, 2, 400, 800)
	garbled := edit(fragmentOf(whole, 1, 392, 800), 100, 0xee)
	hosts := fragments(edit(tunnels[1].wrap(t, v4, v4, 0, packet), 36, 1), 13, 400, 800) // UDP to another port, in a's buffer
	noVIP := fragments(tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.server, 0, 1000)), 1, 400)

	long := fragments(tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.vip, 0, longestPayload-39)), 1, 1000)
	longest := inner(t, v4, v4.vip, 0, longestPayload-40)
	stranger := edit(slices.Clone(a[2]), 29, 99)
	r := newFragmentRig(t)
	for _, row := range []struct {
		name     string
		in, want [][]byte
	}{
		{"two at once", [][]byte{a[0], b[0], b[1], a[1], a[2], b[2]}, [][]byte{want, want}},
		{"a duplicate fills no gap", [][]byte{a[0], a[0], a[2], a[2]}, nil},
		{"an overlap changes nothing", [][]byte{a[0], garbled, a[1], a[2]}, [][]byte{want}},
		{"the same ID again", slices.Concat(a, a), [][]byte{want, want}},
		{"another sender's", [][]byte{a[0], a[1], stranger}, [][]byte{stranger}},
		{"the host's in between", slices.Concat(a[:1], hosts, a[1:]), append(slices.Clone(hosts), want)},
		{"no VIP inside", noVIP, noVIP},
		{"the longest", fragments(tunnels[0].wrap(t, v4, v4, 0, longest), 1, 1000), [][]byte{frame(t, v4, longest)}},
		{"too long", long, long},
		{"congestion", [][]byte{a[0], edit(slices.Clone(a[1]), 15, ce), a[2]}, [][]byte{frame(t, v4, inner(t, v4, v4.vip, ce, 1000))}},
	} {
		r.forgetFragments()
		check(t, row.name, row.want, r.delivered(row.in...))
	}
}

func TestFragmentsOfOtherSources(t *testing.T) {
	r := newFragmentRig(t)
	all := fragments(tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.vip, 0, 1000)), 1, 400)
	r.delivered(all...)
	r.set(Config{VIPs: []netip.Addr{v4.vip}, Sources: []netip.Addr{v4.client}})
	check(t, "from a sender that is not listed", all, r.delivered(all...))
	check(t, "counters", map[string]uint64{"hold reassembly": 1, "decap ipip": 1, "pass fragment": 2}, r.counted())
}

func TestCountersOfOlderPrograms(t *testing.T) {
	all, err := readCounters(&serverMaps{Outcomes: newRig(t).objects.Outcomes})
	must.NoError(t, err)
	check(t, "counters", int(serverOutcomeOUTCOMES), len(all))
}

// TestIPv6FragmentsPass confirms a limit in docs/known-problems.md: the host gets them as they are.
func TestIPv6FragmentsPass(t *testing.T) {
	const fragmentHeader, ipip, moreFragments = 44, 4, 1
	r := newRig(t)
	payload := slices.Concat([]byte{ipip, 0, 0, moreFragments, 0, 0, 0, 1}, inner(t, v4, v4.vip, 0, 1000)[:400])
	first := serialize(t, ethernet(v6), ip(v6, v6.director, v6.server, fragmentHeader, 0), gopacket.Payload(payload))

	check(t, "frames", [][]byte{first}, r.delivered(first))
	check(t, "counters", map[string]uint64{"pass fragment": 1}, r.counted())
}
