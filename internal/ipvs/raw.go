package ipvs

import (
	"encoding/binary"
	"errors"
	"fmt"

	netlinkipvs "github.com/cloudflare/ipvs"
	"github.com/mdlayher/genetlink"
	"github.com/mdlayher/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The commands and attributes of linux/ip_vs.h for what the library lacks: sync daemons, zeroing the counters,
// persistence engines, and a cheap way to write.
const (
	cmdNewService = 1
	cmdSetService = 2
	cmdGetService = 4
	cmdNewServer  = 5
	cmdSetServer  = 6
	cmdNewDaemon  = 9
	cmdDelDaemon  = 10
	cmdGetDaemon  = 11
	cmdZero       = 16

	attrService = 1
	attrServer  = 2
	attrDaemon  = 3

	serviceFamily    = 1
	serviceProtocol  = 2
	serviceAddress   = 3
	servicePort      = 4
	serviceMark      = 5
	serviceScheduler = 6
	serviceFlags     = 7
	serviceTimeout   = 8
	serviceNetmask   = 9
	serviceEngine    = 11
)

// A raw is a generic netlink connection to ip_vs that is opened on first use.
type raw struct {
	conn   *genetlink.Conn
	family genetlink.Family
}

func (r *raw) close() error {
	if r.conn == nil {
		return nil
	}
	return r.conn.Close()
}

// request sends a command with one nested attribute, or none if fill is nil. In the answers, it calls read for each
// attribute inside an attribute of type nest. index counts the answers.
func (r *raw) request(command uint8, flags netlink.HeaderFlags, nest uint16, fill func(*netlink.AttributeEncoder), read func(index int, a *netlink.AttributeDecoder)) error {
	if err := r.connect(); err != nil {
		return err
	}

	e := netlink.NewAttributeEncoder()
	if fill != nil {
		e.Nested(nest, func(inner *netlink.AttributeEncoder) error {
			fill(inner)
			return nil
		})
	}

	data, err := e.Encode()
	if err != nil {
		return err
	}

	message := genetlink.Message{Header: genetlink.Header{Command: command, Version: r.family.Version}, Data: data}
	answers, err := r.conn.Execute(message, r.family.ID, netlink.Request|flags)
	for i := 0; i < len(answers) && err == nil && read != nil; i++ {
		err = decode(answers[i].Data, nest, func(a *netlink.AttributeDecoder) { read(i, a) })
	}

	return err
}

func (r *raw) connect() error {
	if r.conn != nil {
		return nil
	}

	conn, err := genetlink.Dial(nil)
	if err != nil {
		return fmt.Errorf("connect to ip_vs: %w", err)
	}

	if r.family, err = conn.GetFamily("IPVS"); err != nil {
		return errors.Join(fmt.Errorf("connect to ip_vs: %w", err), conn.Close())
	}

	r.conn = conn
	return nil
}

func decode(data []byte, nest uint16, read func(*netlink.AttributeDecoder)) error {
	outer, err := netlink.NewAttributeDecoder(data)
	if err != nil {
		return err
	}

	for outer.Next() {
		if outer.Type() != nest {
			continue
		}

		outer.Nested(func(inner *netlink.AttributeDecoder) error {
			for inner.Next() {
				read(inner)
			}
			return nil
		})
	}

	return outer.Err()
}

func encodeKey(e *netlink.AttributeEncoder, s netlinkipvs.Service) {
	e.Uint16(serviceFamily, uint16(s.Family))
	if s.FWMark != 0 {
		e.Uint32(serviceMark, s.FWMark)
		return
	}

	e.Uint16(serviceProtocol, uint16(s.Protocol))
	e.Bytes(serviceAddress, s.Address.AsSlice())
	e.Bytes(servicePort, binary.BigEndian.AppendUint16(nil, s.Port))
}

func (r *raw) zero(k *lvs.ServiceKey) error {
	var fill func(*netlink.AttributeEncoder)
	if k != nil {
		fill = func(e *netlink.AttributeEncoder) { encodeKey(e, keyFor(*k)) }
	}
	return serviceErrors.of(r.request(cmdZero, netlink.Acknowledge, attrService, fill, nil))
}

// readEngine sets the persistence engine of s. The only engine, sip, acts on persistent UDP, so other services cost no
// request.
func (r *raw) readEngine(s *lvs.Service) error {
	if s.Flags&lvs.Persistent == 0 || s.Protocol == lvs.TCP {
		return nil
	}

	fill := func(e *netlink.AttributeEncoder) { encodeKey(e, keyFor(s.ServiceKey)) }
	err := serviceErrors.of(r.request(cmdGetService, 0, attrService, fill, func(_ int, a *netlink.AttributeDecoder) {
		if a.Type() == serviceEngine {
			s.PE = a.String()
		}
	}))
	if errors.Is(err, lvs.ErrNoService) { // it was deleted meanwhile
		return nil
	}

	return err
}
