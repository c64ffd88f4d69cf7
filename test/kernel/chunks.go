package kernel

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/gopacket/gopacket"
)

// chunkTypes names SCTP's chunks (RFC 9260, Section 3.2) for the steps.
var chunkTypes = map[string]byte{
	"DATA":              0,
	"INIT":              1,
	"INIT-ACK":          2,
	"SACK":              3,
	"HEARTBEAT":         4,
	"ABORT":             6,
	"SHUTDOWN":          7,
	"SHUTDOWN-ACK":      8,
	"ERROR":             9,
	"COOKIE-ECHO":       10,
	"COOKIE-ACK":        11,
	"SHUTDOWN-COMPLETE": 14,
	"FORWARD-TSN":       192,
}

// chunks returns the chunks that the packet's flags name. Each has the payload as its value.
func (p *packet) chunks() (gopacket.Payload, error) {
	var data []byte
	for name := range strings.SplitSeq(p.flags, "+") {
		kind, known := chunkTypes[name]
		if !known {
			return nil, fmt.Errorf("no SCTP chunk %q", name)
		}
		data = binary.BigEndian.AppendUint16(append(data, kind, 0), uint16(4+p.payload))
		data = append(append(data, strings.Repeat("x", p.payload)...), make([]byte, -p.payload&3)...)
	}

	return data, nil
}

// anyChunks has a chunk for each row of ip_vs's state table, and those that it treats specially.
var anyChunks = []string{
	"DATA", "INIT", "INIT-ACK", "COOKIE-ECHO", "COOKIE-ACK", "SHUTDOWN", "SHUTDOWN-ACK", "SHUTDOWN-COMPLETE", "ERROR", "ABORT",
	"HEARTBEAT", "FORWARD-TSN", "COOKIE-ECHO+DATA", "COOKIE-ECHO+ABORT", "SACK+ABORT",
}

const sctpHandshake = "> INIT,< INIT-ACK,> COOKIE-ECHO,< COOKIE-ACK"

// associations are the scripts of made-up SCTP connections.
var associations = []string{
	"> INIT", "> INIT,< INIT-ACK", "> INIT,< ABORT", sctpHandshake, sctpHandshake + ",> DATA,< SACK", sctpHandshake + ",> ABORT",
	sctpHandshake + ",> SHUTDOWN,< SHUTDOWN-ACK,> SHUTDOWN-COMPLETE", sctpHandshake + ",< SHUTDOWN,> SHUTDOWN-ACK,< SHUTDOWN-COMPLETE",
}

// sendChunks sends an INIT or an ABORT twice. One alone may leave a state of four seconds, which
// would end in the middle of the case, and not at the same moment in both directors.
func (t *trafficker) sendChunks(direction, client, chunks string) {
	t.send(direction, client, chunks)
	if chunks == "INIT" || strings.HasSuffix(chunks, "ABORT") {
		t.send(direction, client, chunks)
	}
}
