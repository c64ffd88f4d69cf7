package probe

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/gopacket/gopacket/layers"
)

func segment(flags string, seq, ack uint32, data string) *layers.TCP {
	has := func(flag string) bool { return strings.Contains(flags, flag) }
	t := &layers.TCP{SYN: has("S"), ACK: has("A"), FIN: has("F"), RST: has("R"), Seq: seq, Ack: ack}
	t.Payload = []byte(data)
	return t
}

// TestStream feeds segments to a stream whose SYN has the number 9, and then ends it. It writes 600
// bytes once it is open.
func TestStream(t *testing.T) {
	synAck := segment("SA", 99, 10, "")
	opening := "A 10 100 0, A 10 100 536, A 546 100 64, "
	wide := segment("SA", 99, 10, "")
	wide.Options = []layers.TCPOption{{OptionType: layers.TCPOptionKindMSS, OptionData: []byte{5, 0}}}

	for name, row := range map[string]struct {
		in         []*layers.TCP // nil stands for a timeout
		sent, text string
		err        error
	}{
		"no answer":    {[]*layers.TCP{nil}, "S 9 0 0, R 10 0 0", "", nil},
		"refused":      {[]*layers.TCP{segment("RA", 0, 10, "")}, "R 10 0 0", "", syscall.ECONNREFUSED},
		"stray resets": {[]*layers.TCP{segment("R", 0, 10, ""), segment("RA", 0, 77, "")}, "R 10 0 0", "", nil},
		"an old peer":  {[]*layers.TCP{segment("A", 5, 77, "")}, "R 77 0 0, R 10 0 0", "", nil},
		"a larger MSS": {[]*layers.TCP{wide}, "A 10 100 0, A 10 100 600, RA 610 100 0", "", nil},
		"a page": {
			[]*layers.TCP{synAck, segment("A", 100, 610, "ab"), nil, segment("FA", 102, 610, "c")},
			opening + "A 610 102 0, A 610 104 0, FA 610 104 0", "abc", io.EOF,
		},
		"the request is half lost": {[]*layers.TCP{synAck, segment("A", 100, 546, ""), nil}, opening + "A 546 100 64, RA 610 100 0", "", nil},
		"a gap and an overlap": {
			[]*layers.TCP{synAck, segment("FA", 102, 610, "c"), segment("A", 100, 610, "a"), segment("A", 100, 610, "ab"), synAck},
			opening + "A 610 100 0, A 610 101 0, A 610 102 0, A 610 102 0, RA 610 102 0", "ab", nil,
		},
		"a reset":      {[]*layers.TCP{synAck, segment("R", 100, 0, "")}, opening + "RA 610 100 0", "", syscall.ECONNRESET},
		"an old reset": {[]*layers.TCP{synAck, segment("R", 99, 0, "")}, opening + "RA 610 100 0", "", nil},
	} {
		var sent []string
		s := &stream{first: 9, send: func(t *layers.TCP, data []byte) {
			flags := ""
			for i, set := range []bool{t.SYN, t.FIN, t.RST, t.ACK} {
				if set {
					flags += "SFRA"[i : i+1]
				}
			}

			sent = append(sent, fmt.Sprint(flags, " ", t.Seq, t.Ack, len(data)))
		}}

		for _, in := range row.in {
			was := s.open
			if in == nil {
				s.repeat()
			} else {
				s.take(in)
				if s.open && !was {
					s.write(make([]byte, 600))
				}
			}
		}

		s.end()
		if diff := cmp.Diff([]string{row.sent, row.text, fmt.Sprint(row.err)}, []string{strings.Join(sent, ", "), string(s.received), fmt.Sprint(s.err)}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestLoopEndsWithFIN(t *testing.T) {
	var fins []bool
	s := &stream{err: ErrLooped, send: func(t *layers.TCP, _ []byte) { fins = append(fins, t.FIN) }}
	s.end()
	if !slices.Equal(fins, []bool{true, false}) {
		t.Errorf("the segments have FIN: %v", fins)
	}
}
