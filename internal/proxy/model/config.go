// Package model has the settings of the layer-7 proxy as plain values. The configuration file and the importers produce
// them; the router, the pools and the exporter read them. A Config is never changed once it is in use.
package model

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Config is all that one proxy serves.
type Config struct {
	Sites []Site
	Pools []Pool

	TrustedProxies []netip.Prefix // peers whose X-Forwarded-* headers are believed
	ClientIPHeader string         // in which they name the client; empty means X-Forwarded-For
	AccessLog      AccessLog
	ACME           ACME
	Peers          Peers
	Access         []config.Access // api_user and api_group: roles on the control socket
	Buffers        Buffers
	CacheSize      int64         // bytes of memory for all cached responses
	MaxConnections int           // open client connections; 0 means the default
	MaxHeader      int           // bytes of a request's line and headers
	HeaderTimeout  time.Duration // for a client to send its request headers
	IdleTimeout    time.Duration // for a client's connection between two requests
	Metrics        string        // HOST:PORT of the Prometheus endpoint; empty for none
	AgentCheck     string        // HOST:PORT at which HAProxy's agent-check is answered; empty for none

	StandardEngine    bool // net/http faces the clients
	MaxClientRequests int  // requests that one client may have in progress; 0 means no limit

	Warnings []string // about the file, for the status of the proxy that serves it
}

// A Site is a set of host names, and the rules for their requests.
type Site struct {
	At syntax.Position
	// Hosts are in lower case, without port or final dot. They may be globs; "*" takes the hosts
	// that no other site has.
	Hosts        []string
	Listen       []Listener // never empty: the reader fills in ports 80 and 443
	Certificates []Certificate
	// Canonical is an origin such as https://www.example.com. Requests for another scheme or host are redirected to it,
	// with their path and query.
	Canonical string
	// TCP makes the site pass connections on without reading HTTP. Its Hosts match the name in a TLS ClientHello (SNI).
	TCP  bool
	Maps []Map

	MaxClientRequests int    // replaces the Config's, unless it is 0
	ClientZone        string // sites with the same zone count such requests together; empty for none
	Unlogged          bool   // the access log leaves its requests out

	Guards  Guards  // apply to every request
	Default Actions // apply where the first matching rule says nothing
	Rules   []Rule  // in the file's order; a nested block comes before its parent, and has the parent's conditions too
}

// A Listener is an address on which a site is served. Sites that share an address agree on its other fields.
type Listener struct {
	Address     string // HOST:PORT as for net.Listen; an empty host means all addresses. Or unix:PATH
	TLS         bool
	AcceptProxy []netip.Prefix // peers that must send a PROXY protocol header
}

// A Certificate is a pair of PEM files, or a certificate that is ordered by ACME.
type Certificate struct {
	Auto          bool
	File, KeyFile string // an empty KeyFile means that File has the key too
}

// ACME says where automatic certificates are ordered (RFC 8555).
type ACME struct {
	Directory string // URL; empty means Let's Encrypt
	Email     string
	CAFile    string // roots that the directory's certificate is verified with; empty means the system's
}

// Peers are the other nodes behind the same VIP. They share challenges and automatic certificates.
type Peers struct {
	Listen  netip.AddrPort
	Nodes   []netip.AddrPort // may include this node
	KeyFile string
}
