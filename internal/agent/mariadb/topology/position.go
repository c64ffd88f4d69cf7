package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// Received returns the position up to which s has received the primary's transactions, its relay log included.
func (s *State) Received() gtid.List {
	if s.Errant() {
		return gtid.Farthest(s.Source.Received, s.SlavePos)
	}
	return gtid.Farthest(s.Applied, s.Source.Received)
}

// FullHistory returns the server's GTID history, its relay log included.
func (s *State) FullHistory() gtid.List { return slices.Concat(s.History, s.Source.Received) }

// Wrote reports whether the transactions g originated on this server.
func (f *Facts) Wrote(g gtid.ID) bool {
	if source := g.Interval.Source; source != "" {
		return f.UUID != "" && strings.HasPrefix(source, f.UUID)
	}
	return g.Server == f.ID
}

// Written returns the GTIDs in l that originated on this server, as a primary or as a replica.
func (f *Facts) Written(l gtid.List) gtid.List {
	return slices.DeleteFunc(slices.Clone(l), func(g gtid.ID) bool { return !f.Wrote(g) })
}

// Errant reports whether s is a replica with transactions that were written on it directly.
func (s *State) Errant() bool {
	if !s.Source.Exists() || s.ClaimsPrimary() {
		return false
	}
	return slices.ContainsFunc(s.Applied, func(g gtid.ID) bool { return s.Wrote(g) && !s.SlavePos.Has(g) })
}

// ErrantGTIDs identifies the transactions of an errant replica: on MariaDB by its position, and on MySQL by their set.
func (s *State) ErrantGTIDs() gtid.List {
	if s.Applied.IsSet() {
		return s.SlavePos.Lacks(s.Applied)
	}
	return s.Applied
}

// Injected returns the transactions of the MySQL replica s under a third UUID that did not come from its primary. It
// needs no answer from the primary.
func (s *State) Injected() gtid.List {
	if s.ClaimsPrimary() {
		return nil
	}

	var origins Origins
	if !s.Record.Notes.Get(OriginsNote, &origins) || origins.Epoch != s.Record.Epoch {
		return nil
	}

	// A damaged note accounts for no transaction.
	others, _ := gtid.Parse(origins.Others)
	primary := Facts{UUID: origins.UUID}
	accounted := gtid.Farthest(others, s.Source.Received, primary.Written(s.Applied), s.Written(s.Applied))

	return accounted.Lacks(s.Applied)
}

// Transactions returns text such as "2 transactions", for the distance between two positions.
func Transactions(n uint64) string {
	if n == 1 {
		return "1 transaction"
	}
	return fmt.Sprintf("%d transactions", n)
}
