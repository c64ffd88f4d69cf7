package forward

import (
	"net/netip"
	"sync"
)

// inFlight counts each client's requests in progress. It outlives reloads.
type inFlight struct {
	mu     sync.Mutex
	counts map[netip.Prefix]int
}

// enter counts a request, and returns the network to pass to leave. If the client is at the limit,
// it counts nothing and returns the zero value.
func (f *inFlight) enter(client netip.Addr, limit int) (counted netip.Prefix) {
	network, _ := client.Prefix(min(client.BitLen(), 64)) // one subscriber has a whole /64

	f.mu.Lock()
	defer f.mu.Unlock()

	if f.counts[network] >= limit {
		return netip.Prefix{}
	}

	f.counts[network]++
	return network
}

func (f *inFlight) leave(counted netip.Prefix) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.counts[counted]--
	if f.counts[counted] == 0 {
		delete(f.counts, counted)
	}
}

// admit reports whether the request is within max_client_requests. If so, it counts until the exchange ends.
func (x *exchange) admit() bool {
	if x.config.maxClientRequests == 0 {
		return true
	}

	x.counted = x.handler.inFlight.enter(x.Client.Addr(), x.config.maxClientRequests)
	return x.counted.IsValid()
}
