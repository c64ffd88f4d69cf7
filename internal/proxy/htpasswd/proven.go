package htpasswd

import (
	"crypto/sha256"
	"net/netip"
	"sync"
)

// mostClients is how many clients of one user are remembered. Others take their turn, but need no slow hash.
const mostClients = 1024

// A quickHash stands for a password in memory.
type quickHash = [sha256.Size]byte

// A proof remembers a user's last right password, and the clients that have sent it.
type proof struct {
	mu       sync.Mutex // protects what follows
	password quickHash
	clients  map[netip.Addr]bool
}

// admits reports whether a client repeats the password that it has proven. Any other password makes it forget the
// client, which so gets only one guess without waiting.
func (p *proof) admits(client netip.Addr, password quickHash) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	if !equal(p.password[:], password[:]) {
		delete(p.clients, client)
	}

	return p.clients[client]
}

// matches reports whether any client has proven the password.
func (p *proof) matches(password quickHash) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return equal(p.password[:], password[:])
}

// add remembers that a client has sent the right password.
func (p *proof) add(client netip.Addr, password quickHash) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.clients == nil || len(p.clients) == mostClients {
		p.clients = map[netip.Addr]bool{}
	}

	p.password = password
	p.clients[client] = true
}
