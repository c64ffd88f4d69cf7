package datapath

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/text/english"
)

// A NoTuneError explains why one of ip_vs's sysctls can't be set in Drover.
type NoTuneError struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

func (e *NoTuneError) Error() string { return fmt.Sprintf("%s cannot be set: %s", e.Name, e.Reason) }

const oneThread = "the data path's timer estimates the rates, not a kernel thread"

// UnsupportedTunes lists the ip_vs sysctls that make no sense on XDP or are not implemented yet.
var UnsupportedTunes = []NoTuneError{
	{"backup_only", "each VIP has its own setting: see drover datapath vip"},
	{"cache_bypass", "Drover does not route packets that no server takes, but answers them with an error"},
	{"conntrack", "XDP runs before netfilter, so conntrack never sees these packets"},
	{"est_cpulist", oneThread},
	{"est_nice", oneThread},
	{"ignore_tunneled", "always on: packets in a tunnel go to the host unchanged"},
	{"nat_icmp_send", "Drover can't recognize a server's packets without a connection"},
	{"snat_reroute", "always on: replies are routed with the VIP as their source"},
	{"sync_persist_mode", "always on: a backup gets persistent clients and their connections"},
	{"sync_ports", "one daemon is enough: it reads the connection table, and no packet waits for it"},
	{"sync_qlen_max", "nothing is queued: the connection table is read"},
	{"sync_refresh_period", "a backup gets each connection again after a quarter of its timeout"},
	{"sync_retries", "a backup gets all connections once a minute"},
	{"sync_sock_size", "a daemon sends no more at once than a socket takes by default"},
	{"sync_threshold", "a backup gets a connection when it is established, not after a number of packets"},
}

// An UnknownTuneError reports an unknown setting, with the most similar known name if there is one.
type UnknownTuneError struct{ Name, Nearest string }

func (e *UnknownTuneError) Error() string {
	if e.Nearest == "" {
		return fmt.Sprintf(`no tune %q ("drover tune list" has all)`, e.Name)
	}
	return fmt.Sprintf("no tune %q (did you mean %s?)", e.Name, e.Nearest)
}

// A TuneRangeError reports a value that a setting does not accept.
type TuneRangeError struct {
	Tune  Tune
	Value string
}

func (e *TuneRangeError) Error() string {
	expected := e.Tune.Range()
	if e.Tune.IsSwitch() {
		expected = "an integer, " + expected
	}
	return fmt.Sprintf("%s %s: expected %s", e.Tune.Name, e.Value, expected)
}

// nearestTune returns the known setting whose name is closest to a misspelt one, or "" if none is close.
func nearestTune(name string) string {
	best := ""
	least := len(name)/2 + 1
	try := func(known string) {
		if d := english.EditDistance(name, known); d < least {
			best = known
			least = d
		}
	}

	for _, tune := range tunes {
		try(tune.Name)
	}

	for _, none := range UnsupportedTunes {
		try(none.Name)
	}

	return best
}
