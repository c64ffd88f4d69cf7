package kernel

import (
	"slices"
	"strconv"
	"strings"
)

// life returns the lines since the daemons last started, with that start.
func (m *moment) life() []string {
	for i, line := range slices.Backward(m.history) {
		if line == "start" || line == "resume" {
			return m.history[i:]
		}
	}
	return nil
}

// lastEnd returns the step that ended the daemons before this life: stop, kill, or "" in the first life.
func (m *moment) lastEnd() string {
	for _, line := range slices.Backward(m.history[:len(m.history)-len(m.life())]) {
		if startsOrEnds(line) {
			return line
		}
	}
	return ""
}

func (m *moment) followsKill() bool { return m.lastEnd() == "kill" }

func (m *moment) restarts() bool { return m.step() == "start" && m.lastEnd() != "" }

// hasQuorum reports whether the FIFO's last line about the virtual server says UP.
func (o observation) hasQuorum() bool { return strings.HasSuffix(o.quorumEvents(), "UP") }

func lastEvent(value string) string { return value[strings.LastIndex(value, " ")+1:] }

// quietRestart covers the notifications of a restart. keepalived has forgotten all, and Drover has
// not. Whoever listens to Drover must still end up with the state that keepalived reports, and
// Drover's scripts must match its FIFO.
func quietRestart(m *moment, key string) bool {
	if !m.restarts() || !isNotice(key) {
		return false
	}

	object := m.fifoKey(key)
	ours := m.drover[object]
	theirs := lastEvent(m.keepalived[object])

	if firstWord(key) == "calls" && len(events(m.drover[key])) != len(events(ours)) {
		return false
	}

	known := m.told[object]
	if ours != "" {
		known = lastEvent(ours)
	}
	if strings.HasPrefix(object, "fifo VS") {
		return (known == "UP") == (theirs == "UP")
	}

	return known == "" || theirs == "" || known == theirs // a server's first state is not always notified
}

// fifoKey returns the key of the FIFO's lines about the same object as key, or key itself if the step has none.
func (m *moment) fifoKey(key string) string {
	prefix := key
	if key == "calls VS" {
		prefix = "fifo VS"
	} else if n, err := strconv.Atoi(strings.TrimPrefix(key, "calls RS")); err == nil {
		prefix = "fifo RS [" + poolServers[n-1] + "]"
	}

	for _, o := range []observation{m.keepalived, m.drover} {
		for other := range o {
			if strings.HasPrefix(other, prefix) {
				return other
			}
		}
	}

	return key
}

// keptQuorum covers a quorum that a restart leaves as it was in Drover, and turns in keepalived.
func keptQuorum(m *moment, key string) bool {
	ours := m.drover.hasQuorum() || m.drover.quorumEvents() == "" && m.told.hasQuorum()
	return m.restarts() &&
		m.withinHysteresis() &&
		ours != m.keepalived.hasQuorum() &&
		(firstWord(key) == "server" || strings.Contains(key, " VS"))
}

// withinHysteresis reports whether the live servers weigh too little to gain the quorum, and too
// much to lose it. It takes their weights from Drover's table, unless its sorry server serves:
// after a kill, keepalived's may have dead servers.
func (m *moment) withinHysteresis() bool {
	weights := map[string]int{}
	table := m.drover
	if sorry, _ := table.serving(m.file); sorry {
		table = m.keepalived
	}

	for key, options := range table {
		if firstWord(key) == "server" && !isIdle(options) && m.file.has("real_server "+serverOf(key)) {
			_, rest, _ := strings.Cut(options, "-w ")
			weights[serverOf(key)], _ = strconv.Atoi(firstWord(rest)) // ipvsadm prints a number
		}
	}

	sum := 0
	quorum := m.file.quorum()
	hysteresis := m.file.sum("hysteresis")

	for _, weight := range weights {
		sum += weight
	}

	return quorum-hysteresis <= sum && sum < quorum+hysteresis
}
