package datapath

import (
	"encoding/binary"
	"hash/crc32"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

var chunkTypes = map[string]byte{
	"DATA": 0, "INIT": 1, "INIT-ACK": 2, "HEARTBEAT": 4, "ABORT": 6, "SHUTDOWN": 7, "SHUTDOWN-ACK": 8, "COOKIE-ECHO": 10,
	"COOKIE-ACK": 11, "SHUTDOWN-COMPLETE": 14, "I-DATA": 64,
	"S": 1, "SA": 2, "A": 10, // the handshake as the helpers for TCP write it
}

// sctp returns an SCTP packet with the chunks that flags names, joined by "+". Each has the payload as its value.
func (s ipPacket) sctp(t testing.TB) []byte {
	t.Helper()

	data := binary.BigEndian.AppendUint16(nil, s.from.Port())
	data = binary.BigEndian.AppendUint16(data, s.to.Port())
	data = append(data, 0x12, 0x34, 0x56, 0x78, 0, 0, 0, 0)
	for name := range strings.SplitSeq(s.flags, "+") {
		kind, known := chunkTypes[name]
		if !known {
			t.Fatalf("no chunk %q", name)
		}
		data = binary.BigEndian.AppendUint16(append(data, kind, 0), uint16(4+len(s.payload)))
		data = append(append(data, s.payload...), make([]byte, -len(s.payload)&3)...)
	}

	if !s.noChecksum {
		binary.LittleEndian.PutUint32(data[8:], crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	}

	return data
}

// eachSCTP runs f for both families, with services by direct routing and by NAT, and an empty connection table.
func eachSCTP(t *testing.T, f func(t *testing.T, r *rig, f family)) {
	t.Helper()

	r := newRig(t, 4096)
	for _, fam := range families {
		r.addService(fam.service(lvs.SCTP, routePort), fam.destination(routePort, lvs.DirectRoute, 1))
		r.addService(fam.service(lvs.SCTP, masqPort), fam.destination(serverPort, lvs.Masquerade, 1))
		r.subtest(t, fam.name, func(t *testing.T) { f(t, r, fam) })
		r.expireAll()
	}
}

// chunks sends packets that are written as ">INIT <INIT-ACK": from the client to a port of the VIP,
// and from the server.
func (r *rig) chunks(f family, port uint16, script string) {
	r.t.Helper()

	for _, word := range strings.Fields(script) {
		in := f.request(lvs.SCTP, port)
		side := r.front
		if word[0] == '<' {
			in = f.reply(lvs.SCTP)
			side = r.back
		}

		in.flags = word[1:]
		in.payload = pattern(5)
		r.receive(side, in.frame(r.t))
	}
}
