package connsync

import (
	"encoding/binary"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Sizes and limits of an IPVS sync message, which is one datagram. The version 1 header has 8
// bytes: 0, sync ID, length (16 bits), number of connections, version, 0 (16 bits). The version 0
// header has 4: number of connections, sync ID, length.
const (
	header1  = 8
	header0  = 4
	version1 = 1

	maxConnections = 255
	minMessageSize = header1 + recordSize6 // a message must have room for one connection
)

// A Message is a parsed datagram of the IPVS sync protocol.
type Message struct {
	Version     int // 0 or 1
	SyncID      uint8
	Connections []lvs.SyncedConnection
	LeftOut     int // connections skipped because their protocol or options are unsupported
}

// Parse parses an IPVS sync message of version 0 or 1. If any part is malformed, it returns only a *Refusal.
func Parse(b []byte) (*Message, error) {
	if len(b) < header0 {
		return nil, refuse(ReasonLength, "%d bytes, expected at least %d", len(b), header0)
	}

	if said := binary.BigEndian.Uint16(b[2:]); int(said) != len(b) {
		return nil, refuse(ReasonLength, "%d bytes, and it says %d", len(b), said)
	}

	m := &Message{Version: 0, SyncID: b[1]}
	next := header0
	parse := parseRecord0
	count := int(b[0])
	if count == 0 {
		if len(b) < header1 {
			return nil, refuse(ReasonLength, "%d bytes, expected at least %d", len(b), header1)
		}
		if b[5] != version1 || b[6] != 0 || b[7] != 0 {
			return nil, refuse(ReasonVersion, "version %d, expected 0 or 1", b[5])
		}

		m.Version = 1
		next = header1
		parse = parseRecord
		count = int(b[4])
	}

	for range count {
		c, size, known, err := parse(b[next:])
		if err != nil {
			return nil, err
		}

		next += size
		if known && !needsOwnProtocol(&c) {
			m.Connections = append(m.Connections, c)
		} else {
			m.LeftOut++
		}
	}

	if next != len(b) {
		return nil, refuse(ReasonLength, "%d bytes behind the last connection", len(b)-next)
	}

	return m, nil
}

// A packer packs connections into datagrams of the IPVS sync protocol.
type packer struct {
	version, maxLen int
	syncID          uint8
	messages        [][]byte // the last is being filled
	leftOut         int
}

// add appends a connection to the last message, or to a new one if that is full. It skips and
// counts what the format can't carry: tunnels between address families, FULLNAT, spliced
// connections, and IPv6 in version 0.
func (p *packer) add(c lvs.SyncedConnection) {
	if isMixed(&c) || needsOwnProtocol(&c) || p.version == 0 && !isIPv4(&c) {
		p.leftOut++
		return
	}

	size := recordSize4
	count := 4
	switch {
	case p.version == 0:
		size = recordSize0
		count = 0
	case !isIPv4(&c):
		size = recordSize6
	}

	last := len(p.messages) - 1
	if last < 0 || len(p.messages[last])+size > p.maxLen || p.messages[last][count] == maxConnections {
		head := make([]byte, header0, p.maxLen)
		if p.version == version1 {
			head = append(head, 0, version1, 0, 0)
		}

		head[1] = p.syncID
		p.messages = append(p.messages, head)
		last++
	}

	m := p.messages[last]
	if p.version == 0 {
		m = appendRecord0(m, &c)
	} else {
		m = appendRecord(m, &c)
	}

	m[count]++
	binary.BigEndian.PutUint16(m[2:], uint16(len(m)))
	p.messages[last] = m
}

// count returns the number of connections in a message.
func (p *packer) count(message []byte) int {
	if p.version == 0 {
		return int(message[0])
	}
	return int(message[4])
}

// Pack returns the messages, in version 1 of the protocol, that carry connections to the backup
// daemon d. Its MaxLen must be set.
func Pack(d lvs.SyncDaemon, connections []lvs.SyncedConnection) [][]byte {
	p := packer{version: version1, maxLen: int(d.MaxLen), syncID: d.SyncID}
	for _, c := range connections {
		p.add(c)
	}
	return p.messages
}
