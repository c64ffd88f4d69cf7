package member

import (
	"net"
	"net/http"
	"sync"
)

// limitPerAddress returns a hook for http.Server.ConnState that closes an address's connections
// past the limit. Without it, one machine could fill a director's port, and keep the members from
// fetching its revocation.
func limitPerAddress(limit int) func(net.Conn, http.ConnState) {
	var mu sync.Mutex
	open := map[string]int{}

	return func(c net.Conn, state http.ConnState) {
		host, _, _ := net.SplitHostPort(c.RemoteAddr().String()) // it is a TCP address

		mu.Lock()
		defer mu.Unlock()

		switch state {
		case http.StateNew:
			open[host]++
			if open[host] > limit {
				c.Close()
			}
		case http.StateClosed:
			open[host]--
			if open[host] == 0 {
				delete(open, host)
			}
		}
	}
}
