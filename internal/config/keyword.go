package config

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Status says how far Drover supports a keyword.
type Status string

const (
	Acted   Status = "acted on"
	Noted   Status = "does nothing" // accepted, with a note why it does not apply here
	Refused Status = "refused"      // reported as an error; its block is skipped, or works without it
)

// A row defines one keyword of one kind of block.
type row struct {
	names  string // the keyword and its aliases, separated by spaces
	status Status
	remark string // what it does here, or why it does nothing
	read   readFunc
}

// A readFunc parses a statement into the builder. It is nil for a keyword whose values are ignored.
type readFunc func(*Builder, *syntax.Statement)

// A blockKind defines a kind of block by its keywords, in the order in which the documentation lists them.
type blockKind struct {
	name string
	rows []row
	// more lists other kinds whose keywords this block also accepts.
	more []*blockKind
	// word reads a line that starts with no keyword. It is set for blocks that list names or addresses.
	word readFunc
	// own marks a check that keepalived does not have. Each of its keywords takes effect only once.
	own bool

	single string // see Table.Once
	merged bool   // see Table.Merged

	once  sync.Once // several files may be read at once
	index map[string]*row
}

// find returns the row of a keyword, or nil if the block does not have it.
func (k *blockKind) find(keyword string) *row {
	k.once.Do(func() {
		k.index = map[string]*row{}
		for _, kind := range append([]*blockKind{k}, k.more...) {
			for i := range kind.rows {
				for name := range strings.FieldsSeq(kind.rows[i].names) {
					if k.index[name] == nil {
						k.index[name] = &kind.rows[i]
					}
				}
			}
		}
	})
	return k.index[keyword]
}

// suggest returns the block's keyword that is most similar to a misspelt word, or "" if none is close.
func (k *blockKind) suggest(word string) string {
	k.find("")
	return syntax.Nearest(word, slices.Sorted(maps.Keys(k.index)))
}
