package forward

import (
	"cmp"
	"net/netip"
	"sync"
)

// inFlight counts each client's requests in progress. It outlives reloads.
type inFlight struct {
	mu     sync.Mutex
	counts map[clientInZone]int
}

// A clientInZone is what requests are counted by. The proxy's own limit has the empty zone.
type clientInZone struct {
	network netip.Prefix
	zone    string
}

// enter counts a request, unless its client is at the limit. If it reports true, call leave.
func (f *inFlight) enter(client clientInZone, limit int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.counts[client] >= limit {
		return false
	}

	f.counts[client]++
	return true
}

func (f *inFlight) leave(counted clientInZone) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.counts[counted]--
	if f.counts[counted] == 0 {
		delete(f.counts, counted)
	}
}

// admit reports whether the request is within max_client_requests. If so, it counts until the exchange ends.
func (x *exchange) admit() bool {
	var client clientInZone
	limit := x.config.maxClientRequests
	if s := x.Site; s != nil && s.MaxClientRequests != 0 {
		limit = s.MaxClientRequests
		client.zone = cmp.Or(s.ClientZone, x.actions.Site.Name)
	}

	if limit == 0 {
		return true
	}

	address := x.Client.Addr()
	client.network, _ = address.Prefix(min(address.BitLen(), 64)) // one subscriber has a whole /64
	if !x.handler.inFlight.enter(client, limit) {
		return false
	}

	x.counted = client
	return true
}
