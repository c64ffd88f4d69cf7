package directorytest

import (
	"cmp"
	"crypto/tls"
	"maps"
	"net"
	"slices"
	"strings"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// A session is one client's connection. RFC 4511, Section 4 gives the order of each message's fields.
type session struct {
	conn  net.Conn
	id    *ber.Packet // of the current request
	bound bool
}

func (s *Server) serve(conn net.Conn) {
	defer conn.Close()

	for c := (&session{conn: conn}); ; {
		message, err := ber.ReadPacket(c.conn)
		if err != nil {
			return
		}

		c.id = message.Children[0]

		switch request := message.Children[1]; request.Tag {
		case ldap.ApplicationExtendedRequest: // StartTLS
			c.finish(ldap.ApplicationExtendedResponse, 0)
			c.conn = tls.Server(conn, s.tls)
		case ldap.ApplicationBindRequest:
			c.finish(ldap.ApplicationBindResponse, s.bind(c, field(request, 1), field(request, 2)))
		case ldap.ApplicationSearchRequest:
			c.finish(ldap.ApplicationSearchResultDone, s.search(c, request))
		default:
			return
		}
	}
}

// begin runs the hook for dn, and returns the entries from before that.
func (s *Server) begin(dn string) (_ map[string]Entry, code uint16) {
	s.mu.Lock()
	entries := maps.Clone(s.entries)
	hook := s.hooks[dn]
	s.mu.Unlock()

	if hook != nil {
		code = hook()
	}

	return entries, code
}

func (s *Server) bind(c *session, dn, password string) uint16 {
	if _, encrypted := c.conn.(*tls.Conn); !encrypted {
		s.t.Errorf("the password of %s came in plain text", dn)
	}

	entries, code := s.begin(dn)
	c.bound = code == 0 && entries[dn] != nil && password == Password
	if code == 0 && !c.bound && password != "" {
		return ldap.LDAPResultInvalidCredentials
	}

	return code
}

func (s *Server) search(c *session, request *ber.Packet) uint16 {
	base := field(request, 0)
	scope := request.Children[1].Value.(int64)
	room := request.Children[3].Value.(int64)

	entries, code := s.begin(base)
	if code != 0 {
		return code
	}
	if !c.bound || entries[base] == nil {
		return ldap.LDAPResultNoSuchObject
	}

	room = min(room, cmp.Or(s.SizeLimit.Load(), room))
	for dn, e := range entries {
		inScope := dn == base || scope == ldap.ScopeWholeSubtree && strings.HasSuffix(dn, ","+base)
		if !inScope || !e.matches(request.Children[6]) {
			continue
		}

		room--
		if room < 0 {
			return ldap.LDAPResultSizeLimitExceeded
		}

		c.send(ldap.ApplicationSearchResultEntry, text(dn), e.encode(request.Children[7].Children))
	}

	return 0
}

func (e Entry) matches(filter *ber.Packet) bool {
	switch filter.Tag {
	case ldap.FilterAnd:
		return !slices.ContainsFunc(filter.Children, func(f *ber.Packet) bool { return !e.matches(f) })
	case ldap.FilterOr:
		return slices.ContainsFunc(filter.Children, e.matches)
	case ldap.FilterNot:
		return !e.matches(filter.Children[0])
	case ldap.FilterPresent:
		return filter.Data.String() == "objectClass" || len(e[filter.Data.String()]) > 0
	}

	last := len(filter.Children) - 1 // equality; a matching rule before the attribute is ignored
	return slices.ContainsFunc(e[field(filter, last-1)], func(v string) bool {
		return strings.EqualFold(v, field(filter, last))
	})
}

// encode returns the named attributes.
func (e Entry) encode(names []*ber.Packet) *ber.Packet {
	all := ber.NewSequence("")
	for _, name := range names {
		values := list(ber.ClassUniversal, ber.TagSet)
		for _, v := range e[name.Data.String()] {
			values.AppendChild(text(v))
		}

		if len(values.Children) > 0 {
			all.AppendChild(list(ber.ClassUniversal, ber.TagSequence, name, values))
		}
	}

	return all
}

func (c *session) finish(operation ber.Tag, code uint16) {
	c.send(operation, ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text(""))
}

func (c *session) send(operation ber.Tag, fields ...*ber.Packet) {
	message := list(ber.ClassUniversal, ber.TagSequence, c.id, list(ber.ClassApplication, operation, fields...))
	_, _ = c.conn.Write(message.Bytes()) // the next read fails too
}

func field(p *ber.Packet, i int) string { return p.Children[i].Data.String() }

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func list(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
	for _, child := range children {
		p.AppendChild(child)
	}
	return p
}
