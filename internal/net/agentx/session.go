package agentx

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// timeout is how long each side waits for the other.
const timeout = 5 * time.Second

var trapOID = OID{1, 3, 6, 1, 6, 3, 1, 1, 4, 1, 0} // snmpTrapOID.0

// A Session is a subagent's connection to its master agent. It answers requests on a goroutine of
// its own. Only one goroutine at a time may call its methods.
type Session struct {
	conn       net.Conn
	id, packet uint32
	pending    atomic.Pointer[request]
	ended      chan struct{}
	err        error // why it has ended
}

type request struct {
	packet   uint32
	response chan *pdu
}

// Open starts a session on conn, which it owns from then on. name describes the subagent.
func Open(ctx context.Context, conn net.Conn, name string, mib MIB) (*Session, error) {
	s := &Session{conn: conn, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		s.err = s.serve(mib)
		if errors.Is(s.err, io.EOF) {
			s.err = errors.New("the master agent has closed the connection")
		}
	}()

	response, err := s.call(ctx, pduOpen, encoder{byte(timeout / time.Second), 0, 0, 0}.oid(nil).string(name))
	if err != nil {
		s.Close()
		return nil, err
	}

	s.id = response.session
	return s, nil
}

func (s *Session) serve(mib MIB) (err error) {
	defer func() {
		if fault := recover(); fault != nil { // a fault in a table must not end the process
			err = fmt.Errorf("answering a request panicked: %v", fault)
		}
	}()

	r := bufio.NewReaderSize(s.conn, 1<<16) // holds a whole datagram
	for {
		p, err := readPDU(r)
		if err != nil {
			return err
		}

		switch p.kind {
		case pduClose:
			return io.EOF
		case pduCleanupSet: // it has no response
		case pduResponse:
			if r := s.pending.Load(); r != nil && r.packet == p.packet && s.pending.CompareAndSwap(r, nil) {
				r.response <- p
			}
		default:
			p.payload = mib.answer(p)
			p.kind = pduResponse
			if err := s.write(p); err != nil {
				return err
			}
		}
	}
}

func (s *Session) write(p *pdu) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	_, err := s.conn.Write(p.marshal())
	return err
}

// call sends a request and waits for its response.
func (s *Session) call(ctx context.Context, kind uint8, payload encoder) (*pdu, error) {
	s.packet++
	r := &request{s.packet, make(chan *pdu, 1)}
	s.pending.Store(r)

	if err := s.write(&pdu{kind: kind, session: s.id, packet: s.packet, payload: payload}); err != nil {
		return nil, err
	}

	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.ended:
		return nil, s.err
	case <-time.After(timeout):
		return nil, fmt.Errorf("the master agent has not answered for %v", timeout)
	case p := <-r.response:
		d := p.decoder()
		d.uint32() // sysUpTime
		if code, _ := d.pair(); code != 0 {
			return nil, Error(code)
		}
		return p, d.err
	}
}

// Refused reports whether the master agent has refused one request. After any other error, close the session.
func Refused(err error) bool {
	code, ok := errors.AsType[Error](err)
	return ok && code != errNotOpen
}

// Register asks the master agent to pass on the requests for a subtree.
func (s *Session) Register(ctx context.Context, t *Subtree) error {
	const priority = 127 // the default
	_, err := s.call(ctx, pduRegister, encoder{0, priority, 0, 0}.oid(t.OID))
	if err == nil {
		_, err = s.call(ctx, pduAddCaps, encoder{}.oid(t.OID).string(t.Description))
	}
	return err
}

// A Trap is a notification.
type Trap struct {
	OID       OID
	Variables []Variable // variables without a value are left out
}

// Notify has the master agent send a trap to its receivers.
func (s *Session) Notify(ctx context.Context, t *Trap) error {
	e := encoder{}.variable(&Variable{trapOID, Value{Type: typeOID}}).oid(t.OID)
	for _, v := range t.Variables {
		if v.Type != 0 {
			e = e.variable(&v)
		}
	}

	_, err := s.call(ctx, pduNotify, e)
	return err
}

// Ping checks that the master agent still knows the session. Over UDP, nothing else shows that it was restarted.
func (s *Session) Ping(ctx context.Context) error {
	_, err := s.call(ctx, pduPing, nil)
	return err
}

// Ended is closed when the connection is lost.
func (s *Session) Ended() <-chan struct{} { return s.ended }

// Err returns why the connection was lost. It waits for that.
func (s *Session) Err() error {
	<-s.ended
	return s.err
}

// Close ends the session, which removes its registrations. It doesn't wait for the master agent.
func (s *Session) Close() {
	const shutdown = 5
	if s.conn.SetWriteDeadline(time.Now().Add(timeout/50)) == nil {
		_, _ = s.conn.Write((&pdu{kind: pduClose, session: s.id, packet: s.packet + 1, payload: []byte{shutdown, 0, 0, 0}}).marshal())
	}
	_ = s.conn.Close()
	<-s.ended
}
