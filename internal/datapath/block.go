package datapath

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"sync/atomic"
	"unsafe"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

// chunkWords is the number of 64-bit words in a chunk, the unit in which blocks are allocated. A block is a service's
// server list, encoded for the BPF programs.
const chunkWords = 8

// maxServers is the maximum number of real servers in one service.
const maxServers = lvs.MaxServers

// spareChunks is how many chunks (allocation units) of the map of server lists must be free to add
// a service. Changing an existing service needs that reserve, because its old and new lists briefly
// exist side by side.
const spareChunks = 4096

// Schedulers that pick the least loaded server split a service's servers into groups, and cache the best
// server of each group (bpf/schedule/least.h).
const (
	maxGroups    = 64 // GROUPS
	groupServers = 16 // in a list that the first release wrote
	chunkMinima  = 4  // CHUNK_MINIMA
)

// Flags that modify how a scheduler compares servers: RULE_* in bpf/maps/types.h.
const (
	ruleIdleFirst = 1
	ruleOverflow  = 2
	ruleSlack     = 4
	ruleLimits    = 8
	ruleBypassed  = 16
	ruleBinds     = 128
)

// hashBuckets is the size of the hash table that follows the server list in a block of sh or dh.
const hashBuckets = len(schedule.Table{})

// element is one real server in a service's encoded server list. Its 64 bits hold the server's row
// in the dests map, and its weight as the scheduler sees it.
type element uint64

func newElement(slot uint32, weight int32) element { return element(weight)<<32 | element(slot) }
func (e element) slot() uint32                     { return uint32(e) }

// schedulers maps each scheduler's name to its number in the BPF programs, and to the parameters with which it
// compares servers. The parameters are stored in each service's encoded server list.
var schedulers = map[string]struct {
	number     directorScheduler
	unweighted bool      // any weight but 0 counts as 1
	costs      [3]uint32 // cost of an active connection, cost of an inactive one, base cost
	rule       uint32    // RULE_* of bpf/maps/types.h
}{
	"rr":  {number: directorSchedulerSCHED_RR, unweighted: true},
	"wrr": {number: directorSchedulerSCHED_WRR},
	"lc":  {number: directorSchedulerSCHED_LC, unweighted: true, costs: [3]uint32{256, 1, 0}},
	"wlc": {number: directorSchedulerSCHED_WLC, costs: [3]uint32{256, 1, 0}},
	"sed": {number: directorSchedulerSCHED_SED, costs: [3]uint32{1, 0, 1}},
	"nq":  {number: directorSchedulerSCHED_NQ, costs: [3]uint32{1, 0, 1}, rule: ruleIdleFirst},
	"sh":  {number: directorSchedulerSCHED_SH},
	"dh":  {number: directorSchedulerSCHED_DH},
	"mh":  {number: directorSchedulerSCHED_MH},
	"fo":  {number: directorSchedulerSCHED_FO, costs: [3]uint32{0, 0, 1}},
	"ovf": {number: directorSchedulerSCHED_OVF, costs: [3]uint32{0, 0, 1}, rule: ruleOverflow},

	"lblc":  {number: directorSchedulerSCHED_LBLC, costs: [3]uint32{256, 1, 0}, rule: ruleSlack},
	"lblcr": {number: directorSchedulerSCHED_LBLCR, costs: [3]uint32{256, 1, 0}, rule: ruleSlack},
	"twos":  {number: directorSchedulerSCHED_TWOS},
}

// schedulerName returns the name of the scheduler with the given BPF number, or "".
func schedulerName(number uint8) string {
	for name, s := range schedulers {
		if s.number == directorScheduler(number) {
			return name
		}
	}
	return ""
}

func schedulerNumber(name string) uint8 { return uint8(schedulers[name].number) }

// serverList is a service's list of real servers, before it is encoded as a block for the BPF programs.
type serverList struct {
	scheduler string
	slots     []uint32 // in list order, the newest first
	weights   []int32
	cursor    uint64                // rr, wrr: the starting position; lblc, lblcr: the ID of their cache entries
	fresh     bool                  // the service has just got this scheduler: reset its state
	maglev    *schedule.MaglevTable // mh
	limits    bool                  // servers have thresholds
	bypassed  bool                  // the service has the SYN proxy, but can't use it
	binds     bool                  // the service has lvs.ECMP, and a server uses FULLNAT
	ecmp      bool                  // the service has lvs.ECMP
	unhashed  map[uint32]bool       // the slots that get no buckets: see isUnhashed
}

// words encodes a service's server list as the BPF programs read it: a header, the servers, and
// then the scheduler's own tables.
func (v serverList) words() []uint64 {
	s := schedulers[v.scheduler]
	words := make([]uint64, chunkWords+roundUp(len(v.slots), chunkWords))
	head := directorBlockHead{
		Servers:      uint32(len(v.slots)),
		Table:        uint32(len(words) / chunkWords),
		NoneCost:     1,
		ActiveCost:   s.costs[0],
		InactiveCost: s.costs[1],
		BaseCost:     s.costs[2],
		Rule:         s.rule,
	}

	if v.limits {
		head.Rule |= ruleLimits
	}
	if v.bypassed {
		head.Rule |= ruleBypassed
	}
	if v.binds {
		head.Rule |= ruleBinds
	}

	for i, slot := range v.slots {
		weight := v.weights[i]
		if weight > 0 {
			head.MaxWeight = 1
		}

		if s.unweighted {
			weight = min(weight, 1)
		}

		words[chunkWords+i] = uint64(newElement(slot, weight))
	}

	switch v.scheduler {
	case "rr": // wrr with every weight, the step and the maximum 1
		head.Step = 1
		head.Cursor = v.cursor
	case "wrr":
		step, maximum := schedule.WRRParameters(v.weights)
		head.Step = uint32(step)
		head.MaxWeight = uint32(maximum)
		head.Cursor = v.cursor
	case "sh", "dh":
		words = append(words, v.buckets()...)
	case "mh":
		words = append(words, v.maglevWords()...)
	case "twos":
		words = append(words, v.sums()...)
	case "lblc", "lblcr":
		v.setLocalityID(&head)
		words = append(words, v.minima(&head)...)
	default:
		words = append(words, v.minima(&head)...)
	}

	head.Chunks = uint32(len(words) / chunkWords)
	*(*directorBlockHead)(unsafe.Pointer(&words[0])) = head
	return words
}

// roundUp rounds n up to a multiple of unit.
func roundUp(n, unit int) int { return (n + unit - 1) / unit * unit }

// buckets builds the hash table of the schedulers sh and dh.
func (v serverList) buckets() []uint64 {
	v = v.withoutIdle()
	table := schedule.DestinationHashTable(len(v.slots))
	if v.scheduler == "sh" {
		table = schedule.SourceHashTable(v.weights)
	}

	words := make([]uint64, hashBuckets)
	for b, i := range table {
		if i != schedule.NoServer {
			words[b] = uint64(newElement(v.slots[i], v.weights[i]))
		}
	}

	return words
}

// minima returns zeroed space for the tournament tree that finds the least loaded server
// (bpf/schedule/least.h). Each leaf of the tree stands for a group of servers. minima also sets
// head.Step to the group size: the smallest that needs at most maxGroups groups.
func (v serverList) minima(head *directorBlockHead) []uint64 {
	size := max(1, roundUp(len(v.slots), maxGroups)/maxGroups)
	head.Step = uint32(size)

	places := roundUp(len(v.slots), size) / size
	chunks := 0
	for {
		places = roundUp(places, chunkMinima) / chunkMinima
		chunks += places
		if places <= 1 {
			return make([]uint64, chunks*chunkWords)
		}
	}
}

// group returns the number of the group that holds the server at a position in a server list (block). Schedulers that
// pick the least loaded server cache the best of each group. The list's header has the group size in Step, except in
// lists written by the first release, which use groupServers.
func (t *Table) group(block uint32, position int) uint32 {
	return uint32(position) / cmp.Or(t.head(block).Step, groupServers)
}

// maglevWords encodes the lookup table of mh, with 16 bits per bucket.
func (v serverList) maglevWords() []uint64 {
	const inWord = 4 // MAGLEV_WORD
	words := make([]uint64, roundUp(schedule.MaglevBuckets, inWord*chunkWords)/inWord)
	for b, i := range v.maglev {
		words[b/inWord] |= uint64(i) << (b % inWord * 16)
	}
	return words
}

// sums returns the running totals of the servers' weights. The scheduler twos searches them to draw a server by weight.
func (v serverList) sums() []uint64 {
	words := make([]uint64, roundUp(len(v.weights), chunkWords))
	sum := uint64(0)
	for i, weight := range v.weights {
		sum += uint64(weight)
		words[i] = sum
	}

	return words
}

// setLocalityID stores the ID under which lblc and lblcr cache a service's choices of servers. If the service has just
// got this scheduler, it draws a random ID, so that no stale cache entry matches. Otherwise it keeps the old ID.
func (v serverList) setLocalityID(head *directorBlockHead) {
	head.Cursor = v.cursor
	if v.fresh {
		var number [8]byte
		rand.Read(number[:])
		head.Cursor = binary.LittleEndian.Uint64(number[:])
	}
}

func (t *Table) head(block uint32) *directorBlockHead {
	return (*directorBlockHead)(unsafe.Pointer(t.blocks.at(block)))
}

// list reads the real servers of a service's encoded server list, in order. block is the list's
// index in the blocks map.
func (t *Table) list(block uint32) []element {
	n := min(t.head(block).Servers, maxServers)
	list := make([]element, 0, n)
	for i := range n {
		list = append(list, element(t.blocks.at(block + 1 + i/chunkWords).Word[i%chunkWords]))
	}
	return list
}

// cursor reads the round-robin position in a service's server list (block). The BPF programs advance it concurrently.
func (t *Table) cursor(block uint32) uint64 { return atomic.LoadUint64(&t.head(block).Cursor) }

// writeBlock copies an encoded server list (words) into newly allocated rows of the blocks map, and
// returns the index of the first row. No BPF program sees the list until a service points to it.
func (t *Table) writeBlock(words []uint64) (uint32, error) {
	n := uint32(len(words) / chunkWords)
	block, ok := t.chunks.take(n)
	if !ok {
		if err := t.grow(groupListMaps); err != nil {
			return 0, err
		}

		block, ok = t.chunks.take(n)
		if !ok {
			return 0, lvs.ErrMemory
		}
	}

	t.control.at(0).NextChunk = t.chunks.next
	for i := range n {
		copy(t.blocks.at(block + i).Word[:], words[i*chunkWords:])
	}

	return block, nil
}
