package kernel

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// An observation is what one daemon shows of one scenario. The first word of a key is its kind:
//
//	service VIP, server VIP ADDRESS   their options, as ipvsadm -Sn prints them
//	state, priority                   of the VRRP instance
//	fifo OBJECT, calls OBJECT         the FIFO's lines and the scripts' arguments since the last step
type observation map[string]string

// A moment is a step of a scenario, and what both daemons show after it.
type moment struct {
	history            []string    // ends with the step
	file, oldFile      draft       // in force after and before the step
	before             observation // Drover's, before the step
	keepalived, drover observation
}

func (m *moment) step() string { return m.history[len(m.history)-1] }

// An allowance is a difference from keepalived that we mean.
type allowance struct {
	entry string // as docs/features.md begins it
	// covers reports whether it explains why the daemons differ in a key.
	covers func(m *moment, key string) bool
	lasts  bool // the daemons go separate ways, so the scenario ends
}

// A ruling sorts the differences of a moment.
type ruling struct {
	unlisted []string // keys
	entries  []string // of the allowances that cover the others
	parted   bool     // one of those lasts
}

func (m *moment) rule() (r ruling) {
	keys := slices.Concat(slices.Collect(maps.Keys(m.keepalived)), slices.Collect(maps.Keys(m.drover)))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		if m.keepalived[key] == m.drover[key] {
			continue
		}
		i := slices.IndexFunc(allowances, func(a allowance) bool { return a.covers(m, key) })
		if i < 0 {
			r.unlisted = append(r.unlisted, key)
		} else if !slices.Contains(r.entries, allowances[i].entry) {
			r.entries, r.parted = append(r.entries, allowances[i].entry), r.parted || allowances[i].lasts
		}
	}
	return r
}

// restartEntry is the entry of docs/features.md for a table that keepalived itself corrects when it restarts.
const restartEntry = "A reload gives the same pools as a fresh start,"

// restart returns a scenario that starts with the moment's file and servers. It returns nil if that says nothing about the keys:
// notifications depend on the past. They also show if the daemons disagree about a quorum.
func (m *moment) restart(keys []string) []string {
	if !slices.Contains(m.history, "reload") || slices.ContainsFunc(keys, func(key string) bool { return !inTable(key) }) {
		return nil
	}
	return append(slices.DeleteFunc(slices.Clone(m.history), func(line string) bool { return line == "start" || line == "reload" }), "start")
}

// table returns the services and their servers.
func (o observation) table() observation {
	table := maps.Clone(o)
	maps.DeleteFunc(table, func(key, _ string) bool { return !inTable(key) })
	return table
}

// describe returns a line for each of the keys, with what both daemons show.
func (m *moment) describe(keys []string) string {
	var out strings.Builder
	for _, key := range keys {
		fmt.Fprintf(&out, "%s: keepalived %q, Drover %q\n", key, m.keepalived[key], m.drover[key])
	}
	return out.String()
}
