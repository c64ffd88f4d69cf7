package labcmd

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/lab/demo"
	"github.com/drover-lvs/drover/test/clitest"
	"github.com/drover-lvs/drover/test/must"
)

// TestDemoScreen prints every kind of event into a pipe, and expects no colours and no waiting lines.
func TestDemoScreen(t *testing.T) {
	var out bytes.Buffer
	screen := newDemoScreen(&ui.Env{Stdout: &out, Getenv: func(string) string { return "" }})
	for _, event := range []demo.Event{
		demo.Waiting{Text: "waiting"},
		demo.Command{Node: "director", Line: "ipvsadm -Ln", Output: "IP Virtual  \n  -> "},
		demo.Answers{Requests: 3, Servers: []demo.Share{{Server: "rs1", Weight: 2, Answers: 2}, {Server: "rs2", Weight: 1, Answers: 1}}},
		demo.Crossing{
			Packet: "The packet", Before: "router > director", After: "director > rs1", Rest: 12,
			Rows: []demo.CrossingRow{
				{Field: "tunnel", After: "IPIP", Changed: true},
				{Field: "TTL", Before: "64", After: "63", Changed: true},
				{Field: "source", Before: "a", After: "a"},
			},
		},
		demo.Sightings{Source: "192.0.2.100:80", Ports: []demo.Sighting{{Node: "rs1", Packets: 1234}, {Node: "director"}}},
		demo.Check{Name: "one", OK: true, Detail: "well"},
		demo.Check{Name: "two", Detail: "badly"},
	} {
		screen.show(event)
	}

	results := []demo.Result{{Checks: []demo.Check{{Name: "one", OK: true}, {Name: "two"}}}}
	must.NoError(t, screen.close(results, 1500*time.Millisecond))

	clitest.Equal(t, "text", `
director# ipvsadm -Ln
IP Virtual
  ->

Who answered when asked 3 times
  server  weight  answers
  rs1          2        2  ■■
  rs2          1        1  ■

The packet
  field     router > director  director > rs1
  tunnel                       IPIP            added
  TTL       64                 63              changed
  source    a                  a
  all else  12 bytes           the same

Where packets from 192.0.2.100:80 were seen
  port of   packets
  rs1         1,234
  director        0  none: the replies pass it by

Checks
  ok  one                                         well
  FAILED  two                                         badly

1 of 2 checks failed. It took 1.5 s.
`, out.String())

	broken := newDemoScreen(&ui.Env{Stdout: clitest.BrokenPipe{}, Getenv: func(string) string { return "" }})
	clitest.Equal(t, "error of a closed pipe", true, errors.Is(broken.close(results, 0), io.ErrClosedPipe))
}
