// Package discovery turns what a registry lists into the servers of a pool. The limits, the guard
// against mass removal and the copy on disk are the same for every registry, and know nothing of
// the layer that the pool works on.
package discovery

import (
	"context"
	"iter"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Server is a server that a registry lists. A source sets Address, and what it knows of Port,
// Weight with HasWeight, Backup and By (the name of a pod or node). It may list a server twice, in
// any order, and leaves the other fields empty.
type Server = status.FoundServer

// A Registry knows which servers offer a name.
type Registry interface {
	// Watch yields the whole list: once it is known, and after each change. It retries after errors, and ends only
	// with ctx. name is the name of the discover block; only the agents need it. A Listing is not modified after it
	// is yielded.
	Watch(ctx context.Context, name string) iter.Seq[Listing]
}

// A Listing is what a registry says at one moment.
type Listing struct {
	Servers []Server
	// Skipped has a line for each record that names no usable server: which one, and what was expected.
	Skipped []string
	// Sampled means that the registry sends a part of its list each time, so Servers has the servers of several
	// answers.
	Sampled bool
	// DrainWins means that weight 0 is an operator's order, and counts although another record has the same server. In
	// other registries, such a record may be left from a dead instance whose address is in use again.
	DrainWins bool
	// Removed reports whether an operator has removed a server that is not listed. The guard lets
	// such a server go. It may be nil.
	Removed func(Server) bool
	// Err says why the registry may be out of date. Stale means that it has no list at all, so Servers is ignored.
	Err   error
	Stale bool
}

// Failed returns the listing of a registry that can't be read. The last list stays in force.
func Failed(err error) Listing { return Listing{Err: err, Stale: true} }

// A Forgetter is a Registry in which an operator can delete a server's record, for all directors.
type Forgetter interface {
	Forget(ctx context.Context, name string, s Server) error
}
