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
	told               observation // the last line of each object in Drover's FIFO, before the step
	keepalived, drover observation
}

func (m *moment) step() string { return m.history[len(m.history)-1] }

// An allowance is a difference from keepalived that we mean.
type allowance struct {
	entry string // as docs/features.md begins it
	// covers reports whether it explains why the daemons differ in a key.
	covers func(m *moment, key string) bool
	// lasts means that the daemons go separate ways. The scenario then goes on with its sequel, and
	// Drover's table must be the one that keepalived starts with there.
	lasts bool
}

// A ruling sorts the differences of a moment.
type ruling struct {
	unlisted []string // keys
	entries  []string // of the allowances that cover the others
	parted   bool     // one of those lasts
}

// differences returns the keys in which the daemons differ.
func (m *moment) differences() []string {
	keys := slices.Concat(slices.Collect(maps.Keys(m.keepalived)), slices.Collect(maps.Keys(m.drover)))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return m.keepalived[key] == m.drover[key] })
}

func (m *moment) rule() (r ruling) {
	if m.quorumRaces() {
		return ruling{parted: true}
	}

	keys := slices.DeleteFunc(m.differences(), m.racesAtResume)
	if keptQuorum(m, "fifo VS") { // also if both are silent, and no table shows it
		keys = append(keys, "fifo VS")
	}

	for _, key := range keys {
		i := slices.IndexFunc(allowances, func(a allowance) bool { return a.covers(m, key) })
		if i < 0 {
			r.unlisted = append(r.unlisted, key)
		} else if !slices.Contains(r.entries, allowances[i].entry) {
			r.entries = append(r.entries, allowances[i].entry)
			r.parted = r.parted || allowances[i].lasts
		}
	}

	return r
}

// sequel returns lines that bring both daemons back to one state: they start afresh with the moment's file, servers and
// processes.
func (m *moment) sequel() (lines []string) {
	for _, e := range m.file {
		lines = append(lines, "set "+e.block+": "+e.lines)
	}

	for _, line := range m.history {
		if !isEdit(line) && !startsOrEnds(line) && line != "reload" {
			lines = append(lines, line)
		}
	}

	return append(lines, "resume")
}

// racesAtResume reports whether a key has notifications that depend on which of many first checks
// ends first. The quorum that they lead to does not, unless quorumRaces.
func (m *moment) racesAtResume(key string) bool {
	return m.step() == "resume" && isNotice(key) && m.keepalived.hasQuorum() == m.drover.hasQuorum()
}

// quorumRaces reports whether the order of the first checks has decided the quorum: a script with
// misc_dynamic changes a weight while another check fails, and the sum ends within the hysteresis.
// Each daemon has its own order.
func (m *moment) quorumRaces() bool {
	differs := m.keepalived.hasQuorum() != m.drover.hasQuorum()
	return m.step() == "resume" && differs && m.file.has("misc_dynamic") && m.withinHysteresis()
}

// unlikeFresh returns a line for each difference between Drover's table and that of a keepalived
// that has started with the moment's sequel. Within the hysteresis, the past decides whether the
// sorry server serves.
func (m *moment) unlikeFresh(fresh observation) string {
	both := moment{file: m.file, keepalived: fresh.table(), drover: m.drover.table()}
	sorry, _ := both.keepalived.serving(m.file)
	if ours, _ := both.drover.serving(m.file); ours != sorry && both.withinHysteresis() {
		return ""
	}
	return both.describe(both.differences())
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
