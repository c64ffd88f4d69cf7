package filesync

import (
	"encoding/gob"
	"errors"
	"io"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/succession"
)

// protocol is the version of the messages below. They travel as gob, which keeps file names in any encoding.
const protocol = 1

// magic comes before the greeting, so that another program is turned away at once.
const magic = "DRVF"

// A greeting is the first message of a session. The peer answers it with a reply.
type greeting struct {
	Protocol int
	To       string // the server that the caller means to reach
	Tree     string
	Terms    string
	Delivers bool // the session will carry offers; it replaces an older one that does
}

// An op is what a request asks for.
type op uint8

const (
	opCanary  op = iota + 1 // the reply has Paths to offer again
	opRecords               // the replies have Offers
	opOnDisk                // the replies have Offers, with all files read again
	opForget                // Paths that the origin does not know
	opOffer                 // Offers; if the reply has Paths, rsync sends them and a second reply follows
	opMove                  // hand the origin over to Server
	opOpinion               // the reply has an Opinion
	opPrepare               // a Round of expiry
	opExpire                // drop the tombstones in Offers, in that Round
)

type request struct {
	Op     op
	Claim  replica.Claim
	Offers []replica.Offer
	Paths  []string
	Server string
	Link   *ServerStatus  // for opCanary: the sender's view of the receiver
	Proof  proof          // for opCanary
	Expiry replica.Expiry // the caller's
	Round  replica.Expiry
}

type reply struct {
	Error    string
	Status   replica.Status
	Paths    []string
	Offers   []replica.Offer
	More     bool // another reply follows with more Offers
	Failures []replica.Failure
	Opinion  succession.Opinion
	Expiry   replica.Expiry // for opRecords
}

// A codec is one end of a session. One goroutine may send while another receives.
type codec struct {
	io.Closer
	out *gob.Encoder
	in  *gob.Decoder
}

func newCodec(r io.Reader, w io.WriteCloser) *codec {
	return &codec{w, gob.NewEncoder(w), gob.NewDecoder(r)}
}

var errLost = errors.New("the connection was lost")

func lost(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errLost
	}
	return err
}

func (w *codec) send(message any) error    { return lost(w.out.Encode(message)) }
func (w *codec) receive(message any) error { return lost(w.in.Decode(message)) }

// A stream carries rsync's bytes over a codec, in chunks. An empty chunk ends one direction.
type stream struct {
	codec *codec
	count func(n int64) // called with the size of each write; may be nil
	rest  []byte
	ended bool
	cut   atomic.Bool // the codec broke
}

func (s *stream) Read(p []byte) (int, error) {
	if len(s.rest) == 0 && !s.ended {
		s.ended = s.check(s.codec.receive(&s.rest)) != nil || len(s.rest) == 0
	}
	if s.ended {
		return 0, io.EOF
	}

	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}

func (s *stream) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if s.count != nil {
		s.count(int64(len(p)))
	}

	return len(p), s.check(s.codec.send(p))
}

func (s *stream) CloseWrite() error { return s.check(s.codec.send([]byte{})) }

// check returns err. If err is not nil, it closes the codec, so that the other direction ends too.
func (s *stream) check(err error) error {
	if err != nil {
		s.cut.Store(true)
		s.codec.Close()
	}
	return err
}
