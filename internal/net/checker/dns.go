package checker

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

var dnsTypes = map[string]dnsmessage.Type{
	"A":     dnsmessage.TypeA,
	"NS":    dnsmessage.TypeNS,
	"CNAME": dnsmessage.TypeCNAME,
	"SOA":   dnsmessage.TypeSOA,
	"MX":    dnsmessage.TypeMX,
	"TXT":   dnsmessage.TypeTXT,
	"AAAA":  dnsmessage.TypeAAAA,
}

// dnsProber runs DNS_CHECK: it sends a query over UDP (RFC 1035), and expects a response without an error code.
type dnsProber struct{ check *Check }

func (a *dnsProber) probe(ctx context.Context) (int, bool, error) {
	conn, err := a.check.dial(ctx, "udp")
	if err != nil {
		return 0, false, err
	}

	stream, release := a.check.converse(ctx, conn)
	defer release()

	return 0, false, a.check.DNS.query(stream)
}

// query sends the question, and waits for its response. Each read and write of messages is one whole message.
func (d *DNS) query(messages io.ReadWriter) error {
	question, id, err := d.question()
	if err != nil {
		return err
	}

	if _, err := messages.Write(question); err != nil {
		return err
	}

	answer := make([]byte, maxDatagram)
	for {
		n, err := messages.Read(answer)
		if err != nil {
			return err
		}

		var p dnsmessage.Parser
		header, err := p.Start(answer[:n])
		if err != nil || header.ID != id || !header.Response {
			continue // not the response to our query
		}
		if header.RCode != dnsmessage.RCodeSuccess {
			return refusalError{int(header.RCode), "the answer is " + strings.TrimPrefix(header.RCode.String(), "RCode")}
		}

		return nil
	}
}

func (d *DNS) question() ([]byte, uint16, error) {
	name := d.Name
	if !strings.HasSuffix(name, ".") {
		name += "."
	}

	parsed, err := dnsmessage.NewName(name)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", name, err)
	}

	kind, ok := dnsTypes[d.Type]
	if !ok {
		return nil, 0, errors.New("no such type: " + d.Type)
	}

	id := uint16(rand.N(1 << 16))
	m := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: parsed, Type: kind, Class: dnsmessage.ClassINET}},
	}

	text, err := m.Pack()
	return text, id, err
}

// A dnsStream carries whole messages over TCP, each after its length (RFC 1035, Section 4.2.2).
type dnsStream struct{ stream io.ReadWriter }

// Read needs room for maxDatagram bytes.
func (s dnsStream) Read(message []byte) (int, error) {
	var length uint16
	if err := binary.Read(s.stream, binary.BigEndian, &length); err != nil {
		return 0, err
	}
	return io.ReadFull(s.stream, message[:length])
}

func (s dnsStream) Write(message []byte) (int, error) {
	length := binary.BigEndian.AppendUint16(nil, uint16(len(message)))
	if _, err := s.stream.Write(append(length, message...)); err != nil {
		return 0, err
	}
	return len(message), nil
}
