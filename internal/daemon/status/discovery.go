package status

import (
	"net/netip"
	"time"
)

// KindFound is an event about a server that a registry lists: FOUND, REFUSED, AWAY, BACK, HELD, LEAVING or REMOVED.
const KindFound Kind = "found"

// A Discovery is what one discover block has found.
type Discovery struct {
	Name        string        `json:"name"`
	Source      string        `json:"source,omitempty"`  // file, url, dns, zookeeper, kubernetes or consul; empty for the cluster's agents
	Skipped     []string      `json:"skipped,omitempty"` // the first records that name no server, each with the reason
	MoreSkipped int           `json:"more_skipped,omitempty"`
	Servers     []FoundServer `json:"servers"`         // by address
	Error       string        `json:"error,omitempty"` // why the list may be out of date
	Fallback    Fallback      `json:"fallback,omitempty"`
	// Sampled means that the source sends a part of its list each time. Servers adds them up, so a removal shows late.
	Sampled bool `json:"sampled,omitempty"`
	// Since is when the error began.
	Since time.Time `json:"since,omitzero"`
}

// A Fallback says which servers of a list serve because all others are down.
type Fallback string

// The fallbacks. The empty one means that the ordinary servers serve.
const (
	ToBackups Fallback = "backups"
	ToDrained Fallback = "drained"
)

// Counts returns how many servers the pools have from the registry, how many the guard holds, and how many are refused.
func (d *Discovery) Counts() (listed, held, refused int) {
	for i := range d.Servers {
		switch s := &d.Servers[i]; {
		case s.Refused != "":
			refused++
		case !s.Held.IsZero():
			held++
		case s.Leaving.IsZero():
			listed++
		}
	}

	return listed, held, refused
}

// Leaving returns how many servers stay only for their open connections. Counts leaves them out.
func (d *Discovery) Leaving() int {
	listed, held, refused := d.Counts()
	return len(d.Servers) - listed - held - refused
}

// A FoundServer is a real server that a registry lists.
type FoundServer struct {
	Address netip.Addr `json:"address"`
	Port    uint16     `json:"port,omitempty"` // 0 if the registry names none
	// Weight counts only with HasWeight, and then replaces that of the discover block. 0 drains the server.
	Weight    int32     `json:"weight,omitempty"`
	HasWeight bool      `json:"has_weight,omitempty"`
	Backup    bool      `json:"backup,omitempty"` // it serves only while no other can
	ID        string    `json:"id"`               // the registry's name for the record
	By        string    `json:"by"`               // the machine that has offered it, or the registry's name for the server
	Since     time.Time `json:"since"`
	Seen      time.Time `json:"seen,omitzero"`     // when the server last confirmed its record
	Away      bool      `json:"away,omitempty"`    // it has announced a shutdown or maintenance
	Refused   string    `json:"refused,omitempty"` // why it is in no pool
	// Held is when the registry dropped it with too many others. It stays in its pools until an operator forgets it, or the guard
	// lets it go.
	Held time.Time `json:"held,omitzero"`
	// Leaving is when it lost its place. It has weight 0, and stays while it has connections and passes its checks, for an hour at most.
	Leaving time.Time `json:"leaving,omitzero"`
}

// Endpoint returns the server's address and port.
func (f *FoundServer) Endpoint() netip.AddrPort { return netip.AddrPortFrom(f.Address, f.Port) }

// Where returns the server's address, with its port if it has one.
func (f *FoundServer) Where() string {
	if f.Port == 0 {
		return f.Address.String()
	}
	return f.Endpoint().String()
}

// Title returns "NAME at ADDRESS", or the address of a server without a name.
func (f *FoundServer) Title() string {
	if where := f.Where(); f.By != where {
		return f.By + " at " + where
	}
	return f.By
}

// Drained reports whether the registry gives the server weight 0.
func (f *FoundServer) Drained() bool { return f.HasWeight && f.Weight == 0 }

// ForgottenAfter is how long a found server may be silent before it is shown as forgotten.
const ForgottenAfter = 24 * time.Hour

// Forgotten reports whether the server has not confirmed its record for ForgottenAfter.
func (f *FoundServer) Forgotten(now time.Time) bool {
	return !f.Seen.IsZero() && now.Sub(f.Seen) > ForgottenAfter
}

// A ForgetRequest names a found server to remove.
type ForgetRequest struct {
	Server string `json:"server"` // its address, its name, or a discover block for all that it holds
}
