package kernel

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/test/twin"
)

// A scenario is the life of one virtual server, or of one VRRP instance that tracks a process. Each
// line is an edit of its part of keepalived.conf, or a step, after which keepalived and Drover are
// compared:
//
//	set BLOCK: LINE[; LINE]   adds lines to a block, in place of those that were set with the same first word
//	unset BLOCK[: WORD]       removes those lines, or the whole block
//	start, reload, stop       a later start finds what the daemon has left
//	kill                      ends the daemon by SIGKILL
//	resume                    a first start in the middle of a story: see moment.sequel
//	server N up|down          has real server N listen or not
//	write NAME VALUE          sets a server's HTTP status (H1), its track_file (F1), or its script's exit status
//	                          (M1, and D1 with misc_dynamic)
//	process start|end         starts a tracked process, or ends the oldest
//
// Blocks within blocks are joined by " > ". Any edit, event or reload can be left out, so a scenario is easy to shrink.
//
// Many scenarios share one file and one pair of daemons, because an emulated machine is slow to start them. ${ID} is a
// scenario's own port and mark, and is part of its names. ${DIR} is the daemon's folder.
type scenario = testCase

// firstID is the ID of the first scenario in a file. No other number in a listing or a notification looks like an ID.
const firstID = 20000

var idPattern = regexp.MustCompile(`\b[A-Z]?(20\d\d\d)\b`)

// canaryID belongs to the virtual server whose check counts a daemon's rounds.
const canaryID = 20999

// poolServers are real servers that keepalived and Drover check in their namespaces.
var poolServers = []string{"203.0.113.211", "203.0.113.212", "203.0.113.213"}

const sorryServer = "203.0.113.219"

const within = " > "

// The blocks of a scenario, apart from its virtual server.
const (
	groupBlock    = "virtual_server_group G${ID}"
	processBlock  = "vrrp_track_process P${ID}"
	instanceBlock = "vrrp_instance V${ID}"
)

// An entry is what one set line has added to a block.
type entry struct{ block, lines string }

func (e entry) word() string { return firstWord(e.lines) }

func firstWord(line string) string {
	word, _, _ := strings.Cut(line, " ")
	return word
}

// A draft is a scenario's part of the file.
type draft []entry

func isEdit(line string) bool { return firstWord(line) == "set" || firstWord(line) == "unset" }

// startsOrEnds reports whether a line starts or ends the daemons.
func startsOrEnds(line string) bool {
	return slices.Contains([]string{"start", "resume", "stop", "kill"}, line)
}

// edited returns the draft after a set or unset line.
func (d draft) edited(line string) draft {
	verb, rest, _ := strings.Cut(line, " ")
	var edit entry
	edit.block, edit.lines, _ = strings.Cut(rest, ": ")
	out := slices.DeleteFunc(slices.Clone(d), func(e entry) bool {
		if edit.lines == "" {
			return strings.HasPrefix(e.block+within, edit.block+within)
		}
		return e.block == edit.block && e.word() == edit.word()
	})

	if verb == "set" {
		out = append(out, edit)
	}

	return out
}

// has reports whether a block or one of its lines contains text.
func (d draft) has(text string) bool {
	return slices.ContainsFunc(d, func(e entry) bool { return strings.Contains(e.block+within+e.lines, text) })
}

// complete adds what the draft's blocks need and a scenario need not say. It returns nothing for a virtual server
// without real servers.
func (d draft) complete() draft {
	var all draft
	switch i := slices.IndexFunc(d, func(e entry) bool { return strings.Contains(e.block, "real_server") }); {
	case i >= 0:
		head, _, _ := strings.Cut(d[i].block, within)
		for n := 1; n <= len(poolServers); n++ {
			if name := fmt.Sprintf("F%d-${ID}", n); d.has(name) {
				all = append(all, entry{"track_file " + name, "file ${DIR}/" + name})
			}
		}

		if strings.Contains(head, " group ") {
			all = append(all, entry{groupBlock, "192.0.2.1 ${ID}"})
		}

		all = append(all, entry{head, "protocol TCP; delay_loop ${LOOP}; warmup 0; delay_before_retry 0.05; connect_timeout 60"},
			entry{head, "lvs_sched wrr"}, entry{head, "lvs_method NAT"})

	case d.has(instanceBlock):
		all = draft{
			{processBlock, "process P${ID}"},
			{instanceBlock, "interface front; version 3; advert_int 0.4; virtual_router_id ${N}; virtual_ipaddress > 198.51.100.${N}/32"},
		}

	default:
		return nil
	}

	for _, e := range d {
		all = all.edited("set " + e.block + ": " + e.lines)
	}

	return all
}

// text returns the draft as keepalived.conf has it, with definitions before their uses.
func (d draft) text() string {
	var definitions, uses twin.File
	for _, e := range d.complete() {
		to := &definitions
		if word := firstWord(e.block); word == "virtual_server" || word == "vrrp_instance" {
			to = &uses
		}

		for line := range strings.SplitSeq(e.lines, "; ") {
			*to = append(*to, e.block+within+line)
		}
	}

	return append(definitions, uses...).String()
}

// expand fills in the variables of the scenario that is number n in its file.
func expand(text string, n int, folder string, loop float64) string {
	return strings.NewReplacer("${ID}", fmt.Sprint(firstID+n), "${N}", fmt.Sprint(n+1), "${DIR}", folder, "${LOOP}", fmt.Sprint(loop)).Replace(text)
}
