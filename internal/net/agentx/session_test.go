package agentx

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func unhex(text string) []byte {
	return must.Get(hex.DecodeString(strings.Join(strings.Fields(text), "")))
}

// The bytes follow the figures of RFC 2741, Sections 5 and 6.2.
func TestAnswers(t *testing.T) {
	const (
		fine   = "00000000 0000 0000 "
		null   = " 00000000 "
		first  = " 03000000 00000001 00000001 00000000 "
		last   = " 03000000 00000005 00000001 00000000 "
		minus  = " 0002 0000" + first + "ffffffff "
		wide   = " 0046 0000" + last + "0000010000000000 "
		truth  = " 0002 0000 03000000 00000001 00000003 00000000 00000001 "
		text   = " 06000000 00000001 00000002 00000001 00000004 00000007 00000001 "
		beyond = " 0082 0000" + last
	)

	for name, c := range map[string]struct {
		kind, flags   uint8
		request, want string
	}{
		"get":           {pduGet, flagBigEndian, first + null + text + null, fine + minus + "0004 0000" + text + "00000005 736576656e000000"},
		"little-endian": {pduGet, 0, "03000000 01000000 01000000 00000000" + null, fine + minus},
		"prefix":        {pduGet, flagBigEndian, "00040000" + null, fine + "0081 0000 05000000 00000001 00000003 00000006 00000001 00000004"},
		"next":          {pduGetNext, flagBigEndian, null + null + last + null, fine + minus + beyond},
		"include":       {pduGetNext, flagBigEndian, "03000100 00000005 00000001 00000000" + null, fine + wide},
		"bulk":          {pduGetBulk, flagBigEndian, "0001 0009" + null + null + text + null, fine + minus + truth + wide + beyond},
		"short bulk":    {pduGetBulk, flagBigEndian, "0000 0001" + text + null, fine + truth},
		"few ranges":    {pduGetBulk, flagBigEndian, "0005 0005" + null + null, fine + minus},
		"set":           {pduTestSet, flagBigEndian, minus, "00000000 0011 0001"},
		"context":       {pduGet, flagBigEndian | flagContext, null, "00000000 0106 0000"},
		"cut short":     {pduGet, flagBigEndian, "03000000 00000001", "00000000 010a 0000"},
		"commit":        {9, flagBigEndian, "", "00000000 010c 0000"},
	} {
		if got := sample().answer(&pdu{kind: c.kind, flags: c.flags, payload: unhex(c.request)}); !bytes.Equal(got, unhex(c.want)) {
			t.Errorf("%s:\n%x, want\n%x", name, got, unhex(c.want))
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(unhex("01071000 00000001 00000002 00000003 0000000c 0000ffff 00000000 00000000"))
	f.Fuzz(func(t *testing.T, message []byte) {
		if p, err := readPDU(bytes.NewReader(message)); err == nil && len(sample().answer(p))%4 != 0 {
			t.Error("the answer is not whole words")
		}
	})
}

// A master is the other end of a session.
type master struct {
	*testing.T
	net.Conn
}

// expect reads a request, and answers with an error code.
func (m master) expect(kind uint8, payload string, code Error) {
	p, err := readPDU(m)
	if err != nil || p.kind != kind || !bytes.Equal(p.payload, unhex(payload)) || kind != pduOpen && p.session != 9 {
		m.Errorf("got %+v, %v; want type %d with %s", p, err, kind, payload)
		return
	}

	if kind != pduClose && kind != pduResponse {
		m.send(&pdu{kind: pduResponse, session: 9, packet: p.packet, payload: encoder{}.uint32(0).uint16(uint16(code)).uint16(0)})
	}
}

func (m master) send(p *pdu) { must.Get(m.Write(p.marshal())) }

func open(t *testing.T, mib MIB) (*Session, master) {
	t.Helper()
	ours, theirs := net.Pipe()
	m := master{t, theirs}
	go m.expect(pduOpen, "05000000 00000000 00000002 6d650000", 0)
	return must.Get(Open(t.Context(), ours, "me", mib)), m
}

func TestSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mib := sample()
		s, m := open(t, mib)
		go func() {
			m.expect(pduRegister, "007f0000 01000000 00000005", errDuplicate)
			m.expect(pduRegister, "007f0000 01000000 00000001", 0)
			m.expect(pduAddCaps, "01000000 00000001 00000005 6669727374000000", 0)
			m.send(&pdu{kind: pduResponse, packet: 1, payload: unhex("00000000 0005 0000")}) // late
			m.expect(pduNotify, `0006 0000 0b000000 00000001 00000003 00000006 00000001 00000006 00000003 00000001 00000001 00000004 00000001 00000000
				01000000 00000008 0042 0000 01000000 00000002 00000007`, 0)
			m.expect(pduPing, "", errNotOpen)
		}()

		err := s.Register(t.Context(), &mib[0])
		if !Refused(err) || !strings.Contains(err.Error(), "another subagent") {
			t.Errorf("a duplicate: %v", err)
		}

		must.NoError(t, s.Register(t.Context(), &mib[1]))
		synctest.Wait()
		must.NoError(t, s.Notify(t.Context(), &Trap{OID{8}, []Variable{{OID{1}, Value{}}, {OID{2}, Gauge(7)}}}))
		if err := s.Ping(t.Context()); Refused(err) || !errors.Is(err, errNotOpen) {
			t.Errorf("a forgotten session: %v", err)
		}

		m.send(&pdu{kind: pduCleanupSet, session: 9})
		m.send(&pdu{kind: pduGet, session: 9, payload: unhex("01000000 00000004 00000000")})
		m.expect(pduResponse, "00000000 0000 0000 0080 0000 01000000 00000004", 0)
		go m.expect(pduClose, "05000000", 0)
		s.Close()
	})
}

func TestSessionEnds(t *testing.T) {
	broken := MIB{{OID: OID{1}, Tables: func() []*Table { panic("oh") }}}
	for want, do := range map[string]func(master){
		"the master agent has closed the connection":              func(m master) { m.send(&pdu{kind: pduClose}) },
		`it doesn't speak AgentX: it sent "HTTP/1.1 400 Bad Req"`: func(m master) { must.Get(m.Write([]byte("HTTP/1.1 400 Bad Request"))) },
		"answering a request panicked: oh":                        func(m master) { m.send(&pdu{kind: pduGetNext, payload: make([]byte, 8)}) },
		"write pipe: i/o timeout":                                 func(m master) { m.send(&pdu{kind: pduTestSet}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			s, m := open(t, broken)
			do(m)
			if got := s.Err().Error(); got != want {
				t.Errorf("%s, want %s", got, want)
			}
			s.Close()
		})
	}
}

func TestSilentMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go func() { must.Get(readPDU(theirs)) }()

		began := time.Now()
		_, err := Open(t.Context(), ours, "me", nil)
		if got, want := fmt.Sprint(err, ", ", time.Since(began)), "the master agent has not answered for 5s, 5.1s"; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	})
}
