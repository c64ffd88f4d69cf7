package datapathcmd

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
)

var fullStatus = &datapath.Status{
	Namespace: 4097, ThisVersion: true,
	Interfaces: []datapath.Interface{
		{Name: "eth0", Index: 2, Mode: "native", Hook: "xdp", Why: "its driver has XDP"},
		{Name: "eth1.100", Index: 13, Mode: "generic", Hook: "tc", Why: "it is a virtual device"},
	},
	Missing:  []string{"wan"},
	Programs: []datapath.ProgramStatus{{Name: "director", ID: 1234, Tag: "0123456789abcdef", VerifiedInstructions: 12345, RunCount: 7}, {Name: "icmp", ID: 9, Tag: "f"}},
	Maps:     []datapath.MapStatus{{Name: "entries", Type: "Array", Entries: 3, MaxEntries: 1 << 20, Bytes: 64 << 20}, {Name: "services", Type: "Hash", Entries: 1, MaxEntries: 4096, Bytes: 1536}},
	HasPair:  true, MemoryBytes: 96 << 20, Connections: 12345, Capacity: 1 << 20,
	Counters: []datapath.Counter{
		{Name: "not_ours", Verdict: "pass", Help: "no service has this address", Value: 9},
		{Name: "no_next_hop", Verdict: "drop", Help: "the server's MAC is not known", Value: 2},
		{Name: "dr", Verdict: "forward", Help: "sent by direct routing", Value: 1234567},
		{Name: "truncated", Verdict: "drop", Help: "the packet is shorter than its headers", Value: 0},
	},
}

const fullStatusText = `Data path: 1 problem
  ! wan is missing: bring it back, or run drover datapath load if it is gone for
    good
  network namespace  cookie 4097
  programs           this version
  connections        12,345 of 1,048,576 (1.2 %)
  memory             96 MiB
  clients here       balanced; fragments out of order are held

Interfaces
  name      index  mode     hook  why
  eth0          2  native   XDP   its driver has XDP
  eth1.100     13  generic  TC    it is a virtual device

Programs
  name        id  tag               verified instructions  runs
  director  1234  0123456789abcdef                 12,345     7
  icmp         9  f                                     0     -

Maps
  name      type   entries   capacity   memory
  entries   Array        3  1,048,576   64 MiB
  services  Hash         1      4,096  1.5 KiB

Packets
  verdict  counter        packets  meaning
  forward  dr           1,234,567  sent by direct routing
  pass     not_ours             9  no service has this address
  drop     no_next_hop          2  the server's MAC is not known
  drop     truncated            0  the packet is shorter than its headers
`

func TestPrintStatus(t *testing.T) {
	var text bytes.Buffer
	must.NoError(t, printStatus(&ui.Printer{Out: &text}, fullStatus))
	if diff := cmp.Diff(fullStatusText, text.String()); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestPrintStatusOfAnotherVersion(t *testing.T) {
	var text bytes.Buffer
	must.NoError(t, printStatus(&ui.Printer{Out: &text}, &datapath.Status{}))
	if want := "  programs           another version: run drover datapath upgrade\n"; !strings.Contains(text.String(), want) {
		t.Errorf("%q is not in %q", want, text.String())
	}
}

// Colours change nothing of the text.
func TestPrintStatusColoured(t *testing.T) {
	var text bytes.Buffer
	must.NoError(t, printStatus(&ui.Printer{Out: &text, Color: true}, fullStatus))

	for _, want := range []string{"\x1b[1mPackets\x1b[0m", "\x1b[31m2\x1b[0m"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is not in the output", want)
		}
	}

	codes := strings.NewReplacer("\x1b[0m", "", "\x1b[1m", "", "\x1b[2m", "", "\x1b[31m", "", "\x1b[32m", "", "\x1b[33m", "")
	if diff := cmp.Diff(fullStatusText, codes.Replace(text.String())); diff != "" {
		t.Errorf("without colours (-want +got):\n%s", diff)
	}
}

func TestPrintStatusReportsWriteErrors(t *testing.T) {
	if err := printStatus(&ui.Printer{Out: clitest.BrokenPipe{}}, fullStatus); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("error %v, want io.ErrClosedPipe", err)
	}
}

func TestFillStyle(t *testing.T) {
	for used, want := range map[uint32]ui.Style{0: ui.Plain, 74: ui.Plain, 75: ui.Yellow, 95: ui.Red, 100: ui.Red} {
		if got := fillStyle(used, 100); got != want {
			t.Errorf("%d of 100: %q, want %q", used, got, want)
		}
	}

	if got := fillText(0, 0); got != "0 of 0" {
		t.Errorf("no capacity: %q", got)
	}
}

func TestPrintShortStatus(t *testing.T) {
	s := *fullStatus
	s.Interfaces = s.Interfaces[:1]
	s.Missing = nil
	s.Connections = 1_000_000
	s.Shared = []datapath.SharedHook{{Interface: "eth0", After: []string{"cil_from_netdev", "\x1b[2J"}}}
	s.OtherVLANs = []string{"eth0.7"}
	s.Refusals = []datapath.Refusal{{Interface: "eth1", Reason: "it was down", Packets: 2}}
	s.Counters = append([]datapath.Counter{{Name: "fragment", Verdict: "hold", Help: strings.Repeat("it waits ", 6), Value: 1}}, s.Counters...)

	var text bytes.Buffer
	must.NoError(t, printShortStatus(&ui.Printer{Out: &text}, &s))

	clitest.Equal(t, "status", `Data path: 1 problem
  ! the connection table is almost full: shorten the timeouts with ipvsadm
    --set, or load a larger table
  interfaces   eth0 uses XDP: its driver has XDP
  connections  1,000,000 of 1,048,576 (95.4 %)
  packets      1,234,567 forwarded, 2 dropped
  notes        eth0: packets that Drover forwards skip "cil_from_netdev",
               "\x1b[2J"
               VLAN eth0.7 is not balanced: run drover datapath load -i eth0.7

Packets
  verdict  counter        packets  meaning
  forward  dr           1,234,567  sent by direct routing
  pass     not_ours             9  no service has this address
  drop     no_next_hop          2  the server's MAC is not known
  hold     fragment             1  it waits it waits it waits it waits it waits
                                   it waits

Dropped by devices
  interface  packets  reason
  eth1             2  it was down

--all also shows programs, maps, and counters at zero.
`, text.String())
}

func TestHookFlags(t *testing.T) {
	for flags, want := range map[hookFlags]string{
		{}:                         "",
		{generic: true}:            "tc",
		{native: true}:             "xdp",
		{hook: "XDP"}:              "xdp",
		{hook: "skb"}:              `--hook "skb": expected xdp, tc or auto`,
		{hook: "tc", native: true}: "--hook, --generic and --native: expected only one of them",
	} {
		hook, err := flags.chosen()
		got := string(hook)
		if err != nil {
			got = err.Error()
		}
		clitest.Equal(t, "hook", want, got)
	}
}

// TestStatusOfCards: status names the hook that carries the traffic, and what would give a card XDP.
func TestStatusOfCards(t *testing.T) {
	s := datapath.Status{
		ThisVersion: true, HasPair: true, Capacity: 1024, LRO: []string{"eth1"},
		Interfaces: []datapath.Interface{
			{
				Name: "eth0", Index: 2, Hook: "xdp", Why: "its driver has XDP",
				EffectiveHook: "tc", EffectiveWhy: "sending by XDP failed: it has no transmit queue for XDP",
				Detail: "XDP stays attached, and is tried again in 4 s",
			},
			{
				Name: "eth1", Index: 3, Hook: "tc", Why: "its driver refused XDP", Detail: "invalid argument; its MTU is above 1500",
				Remedy: []string{"ip link set eth1 mtu 1500", "drover datapath load --hook auto -i eth1"},
			},
		},
	}

	const want = `Data path: 1 problem
  ! eth1 has LRO on, which makes packets too big to forward: run drover datapath
    load, which may reset its link
  interfaces   eth0 uses TC: sending by XDP failed: it has no transmit queue for
               XDP (XDP stays attached, and is tried again in 4 s)
               eth1 uses TC: its driver refused XDP (invalid argument; its MTU
               is above 1500)
  connections  0 of 1,024 (0.0 %)
  packets      0 forwarded, 0 dropped

To give eth1 XDP, which may reset its link
  ip link set eth1 mtu 1500
  drover datapath load --hook auto -i eth1

--all also shows programs, maps, and counters at zero.
`

	var text strings.Builder
	must.NoError(t, printShortStatus(&ui.Printer{Out: &text}, &s))
	if diff := cmp.Diff(want, text.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAdviceQuotesNames(t *testing.T) {
	var text strings.Builder
	s := datapath.Status{Down: []string{"x;y"}, OtherVLANs: []string{"v;7"}, KeepTags: []string{"v;8"}}
	must.NoError(t, printShortStatus(&ui.Printer{Out: &text}, &s))
	clitest.Contains(t, text.String(), "ip link set 'x;y' up", "load -i 'v;7'", "'v;8' type vlan")
}

// TestLongLinesOfInterfaces: a terminal gets 80 columns, and a script gets each row on one line.
func TestLongLinesOfInterfaces(t *testing.T) {
	s := *fullStatus
	why := strings.Repeat("it waits ", 10) + "long"
	s.Interfaces = slices.Repeat([]datapath.Interface{{Name: "eth0", Index: 2, Mode: "generic", Hook: "tc", Why: why}}, 9)
	s.Counters = []datapath.Counter{{Name: "fragment", Verdict: "hold", Help: why}}
	output := func(terminal bool) string {
		var text strings.Builder
		p := &ui.Printer{Out: &text, Terminal: terminal}
		must.NoError(t, errors.Join(printStatus(p, &s), printLoaded(p, &datapath.Loaded{Interfaces: s.Interfaces})))
		return text.String()
	}

	for line := range strings.SplitSeq(output(true), "\n") {
		if len(line) > ui.ScreenWidth {
			t.Errorf("too wide: %s", line)
		}
	}
	clitest.Contains(t, output(true), "is attached to 9 interfaces.")
	clitest.Contains(t, output(false), "TC    "+why, "0  "+why, "uses TC: "+why, strings.Repeat("eth0 (TC), ", 8))
}
