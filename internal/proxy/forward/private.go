package forward

import (
	"strings"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// private is the state of a client that uses NTLM or Negotiate, which authenticate a connection and
// not a request (RFC 4559, Section 6). Such a client keeps its server, and shares neither its
// connections to servers nor the cache.
type private struct {
	owner  atomic.Uint64 // the Owner of its connections; 0 if it shares them
	server atomic.Pointer[upstream.Server]
}

var lastOwner atomic.Uint64

// detectConnectionAuth makes the client's connection private if a request uses NTLM or Negotiate.
func (p *private) detectConnectionAuth(h message.Header) {
	for value := range h.Values("Authorization") {
		scheme, _, _ := strings.Cut(value, " ")
		if strings.EqualFold(scheme, "NTLM") || strings.EqualFold(scheme, "Negotiate") {
			p.owner.CompareAndSwap(0, lastOwner.Add(1))
		}
	}
}

func (p *private) isPrivate() bool { return p.owner.Load() != 0 }
