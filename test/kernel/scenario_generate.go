package kernel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A choice is a part of a file that a reload can add, change or remove. All its options have the same first word.
type choice struct {
	block   string
	percent int // how often a file has it
	options []string
}

// each returns format with each of the values, which are separated by "|".
func each(format, values string) []string {
	var options []string
	for value := range strings.SplitSeq(values, "|") {
		options = append(options, strings.TrimSpace(strings.ReplaceAll(format, "%s", value)))
	}
	return options
}

// recorded returns lines that have each of the keywords record its calls for an object.
func recorded(object string, keywords ...string) []string {
	var lines []string
	for _, keyword := range keywords {
		lines = append(lines, fmt.Sprintf(`%s "${DIR}/call ${ID} %s %[1]s"`, keyword, object))
	}
	return []string{strings.Join(lines, "; ")}
}

// A writer generates one scenario.
type writer struct {
	*commander
	name      string
	choices   []choice
	event     func()
	lines     []string
	draft     draft
	failed    map[string]bool // by event, without its value
	processes int
}

// schedule returns what all scenarios of a seed do between their first start and their last stop,
// because they share the daemons: an event, a reload, or a restart after a stop or a kill.
func schedule(seed uint64, steps int) (verbs []string) {
	random := &commander{Rand: rand.New(rand.NewPCG(seed, 4))}
	for range steps {
		switch n := random.IntN(100); {
		case n < 10:
			verbs = append(verbs, random.one("stop", "kill"))
		case n < 45:
			verbs = append(verbs, "reload")
		default:
			verbs = append(verbs, "event")
		}
	}

	return verbs
}

// newWriter begins scenario i of a seed, up to its start. It has a VRRP instance, or else a virtual server.
func newWriter(seed uint64, i int, instance bool) *writer {
	w := &writer{
		commander: &commander{Rand: rand.New(rand.NewPCG(seed, uint64(5+i)))},
		name:      fmt.Sprintf("seed-%d-%d", seed, i),
		failed:    map[string]bool{},
	}

	if instance {
		w.event = w.processEvent
		w.instance()
	} else {
		w.event = w.serverEvent
		w.virtualServer()
	}

	for _, c := range w.choices {
		w.roll(c)
	}

	w.limitHysteresis()
	early := w.chance(50)
	w.pinWeights(early)

	if early {
		w.event()
	}

	w.lines = append(w.lines, "start")
	return w
}

// follow adds the steps of a seed's schedule after the start, and returns the scenario. The file or
// a server may change while the daemons are down. Global keywords act on all scenarios, so the seed
// decides them too.
func (w *writer) follow(seed uint64, steps int) scenario {
	start := w.lines[len(w.lines)-1]
	w.lines = w.lines[:len(w.lines)-1]

	if seed%3 == 0 {
		w.edit("set global_defs: rs_init_notifies; fifo_write_vrrp_states_on_reload")
	} else {
		w.edit("unset global_defs")
	}

	w.lines = append(w.lines, start)
	for _, verb := range schedule(seed, steps) {
		switch verb {
		case "event":
			w.event()
		case "reload":
			w.change()
			w.lines = append(w.lines, verb)
		default:
			w.lines = append(w.lines, verb)
			[]func(){w.event, w.change, func() {}}[w.IntN(3)]()
			w.lines = append(w.lines, "start")
		}
	}

	return scenario{w.name, append(w.lines, "stop")}
}

// generateScenarios returns so many scenarios of a seed, always the same. Every fourth has a VRRP instance.
func generateScenarios(seed uint64, count, steps int) (all []scenario) {
	for i := range count {
		all = append(all, newWriter(seed, i, i%4 == 3).follow(seed, steps))
	}
	return all
}

// limitHysteresis keeps the hysteresis below the quorum, and so the quorum above 0. Otherwise no
// step could be compared.
func (w *writer) limitHysteresis() {
	i := slices.IndexFunc(w.draft, func(e entry) bool { return e.lines == "weight 0" })
	if i >= 0 && w.draft.has("real_server") && w.draft.totalWeight() == 0 {
		w.edit("set " + w.draft[i].block + ": weight 1")
	}

	if i := slices.IndexFunc(w.draft, func(e entry) bool { return strings.Contains(e.lines, "hysteresis") }); i >= 0 && w.draft.hysteresisTooLarge() {
		w.edit("unset " + w.draft[i].block + ": quorum")
	}
}

// pinWeights has the scripts with misc_dynamic name the configured weights: all of them, or all but
// the first. With two changes at the start, the quorum would depend on the order in which checks
// finish.
func (w *writer) pinWeights(all bool) {
	for n := 1; n <= len(poolServers); n++ {
		server := slices.DeleteFunc(slices.Clone(w.draft), func(e entry) bool {
			return !strings.HasSuffix(e.block, serverBlock(n))
		})
		if !server.has("misc_dynamic") {
			continue
		}

		if all {
			w.lines = append(w.lines, fmt.Sprintf("write D%d %d", n, server.sum("weight")+2))
		}

		all = true
	}
}

func (w *writer) offer(block string, percent int, options ...string) {
	w.choices = append(w.choices, choice{block, percent, options})
}

// edit adds a set or unset line, and reports whether it has changed the file.
func (w *writer) edit(line string) bool {
	after := w.draft.edited(line)
	if len(after) == len(w.draft) &&
		!slices.ContainsFunc(after, func(e entry) bool { return !slices.Contains(w.draft, e) }) {
		return false
	}

	w.lines = append(w.lines, line)
	w.draft = after
	return true
}

func (w *writer) roll(c choice) bool {
	if w.chance(c.percent) {
		return w.edit("set " + c.block + ": " + w.one(c.options...))
	}
	return w.edit("unset " + c.block + ": " + firstWord(c.options[0]))
}

// change changes one choice, or adds or removes a block. More changes at once would make the result
// depend on the order in which checks finish.
func (w *writer) change() {
	for changed := w.chance(5); !changed; {
		c := w.choices[w.IntN(len(w.choices))]
		switch isServer := strings.Contains(c.block, "real_server"); {
		case isServer && !w.draft.has(c.block):
			for _, part := range w.choices {
				changed = part.block == c.block && w.roll(part) || changed
			}
		case isServer && w.chance(6):
			changed = w.edit("unset " + c.block)
		case firstWord(c.block) == "virtual_server" && w.chance(1):
			head, _, _ := strings.Cut(c.block, within)
			changed = w.edit("unset " + head)
		default:
			changed = w.roll(c)
		}
	}

	w.limitHysteresis()
}

func serverBlock(n int) string { return "real_server " + poolServers[n-1] + " ${ID}" }

func (w *writer) virtualServer() {
	head := "virtual_server " + w.one("192.0.2.1 ${ID}", "192.0.2.1 ${ID}", "group G${ID}", "fwmark ${ID}")
	if strings.Contains(head, "group") {
		w.offer(groupBlock, 50, "192.0.2.2-3 ${ID}")
		w.offer(groupBlock, 50, "192.0.2.4 ${ID}")
	}

	w.offer(head, 40, each("lvs_sched %s", "rr|wlc")...)
	w.offer(head, 20, "lvs_method DR")
	w.offer(head, 15, each("persistence_timeout %s", "60|90")...)
	w.offer(head, 65, each("quorum %s", "2|3|4|3; hysteresis 1|4; hysteresis 2")...)
	w.offer(head, 50, each("sorry_server %s", sorryServer+" ${ID}|203.0.113.218 ${ID}|"+sorryServer+" ${ID}; sorry_server_inhibit")...)
	w.offer(head, 30, "alpha")
	w.offer(head, 40, "omega")
	w.offer(head, 15, "inhibit_on_failure")
	w.offer(head, 80, recorded("VS", "quorum_up", "quorum_down")...)

	for n := 1; n <= len(poolServers); n++ {
		block := head + within + serverBlock(n)
		name := fmt.Sprintf("%d-${ID}", n)
		w.offer(block, 100, each("weight %s", "1|1|2|2|3|0")...)
		w.offer(block, 20, "inhibit_on_failure")
		w.offer(block, 10, each("uthreshold %s", "100|200; lthreshold 50")...)
		w.offer(block, 50, recorded(fmt.Sprint("RS", n), "notify_up", "notify_down")...)
		w.offer(block, 50, each("TCP_CHECK > retry %s", "0|1")...)
		w.offer(block, 15, "HTTP_GET > url > path /H"+name+"; HTTP_GET > url > status_code 200")
		w.offer(block, 20, each(`MISC_CHECK > misc_path "${DIR}/exit %s; MISC_CHECK > misc_timeout 60`,
			"M"+name+` 0"|D`+name+` 4"; MISC_CHECK > misc_dynamic`)...)
		w.offer(block, 25, each("FILE_CHECK > track_file F"+name+"; FILE_CHECK > weight %s", "0|0|1|2|1 reverse")...)
	}
}

// serverEvent changes what one check finds, if the file has any.
func (w *writer) serverEvent() {
	events := []string{"server 1"}
	for _, e := range w.draft {
		for n := 1; n <= len(poolServers); n++ {
			event := map[string]string{"TCP_CHECK": "server ", "HTTP_GET": "write H", "MISC_CHECK": "write M", "FILE_CHECK": "write F"}[e.word()]
			if strings.Contains(e.lines, "misc_dynamic") {
				event = "write D"
			}
			if event != "" && strings.HasSuffix(e.block, serverBlock(n)) {
				events = append(events, fmt.Sprint(event, n))
			}
		}
	}

	event := w.one(events...)
	for _, other := range events { // or most servers would soon be down
		if w.failed[other] && w.chance(30) {
			event = other
		}
	}

	values := map[string][]string{
		"server ": {"up", "down"},
		"write H": {"200", "503"},
		"write M": {"0", "1", "7"},
		"write D": {"4", "0", "1", "2", "3", "7"},
		"write F": {"0", "1", "3", "-1", "-5"},
	}[event[:len(event)-1]]

	value := values[0]
	if !w.failed[event] || len(values) > 2 && w.chance(50) {
		value = w.one(values[1:]...)
	}

	w.failed[event] = value != values[0]
	w.lines = append(w.lines, event+" "+value)
}

func (w *writer) instance() {
	w.offer(processBlock, 40, each("process %s", "sleep ${ID} 10|sleep ${ID} 1; param_match initial|sleep ${ID}; param_match partial|sleep ${ID}")...)
	w.offer(processBlock, 50, each("weight %s", "20|-20|20 reverse|-20 reverse")...)
	w.offer(processBlock, 50, each("quorum %s", "2|1; quorum_max 1|1; quorum_max 2")...)
	w.offer(processBlock, 15, each("delay %s", "0.2")...)
	w.offer(instanceBlock, 100, each("priority %s", "10|100|245")...)
	w.offer(instanceBlock, 90, each("track_process > P${ID} %s", "||weight 0|weight 15|weight -45|weight 25 reverse")...)
	w.offer(instanceBlock, 60, recorded("V", "notify")...)
	w.offer(instanceBlock, 30, recorded("V", "notify_master", "notify_backup", "notify_fault", "notify_stop")...)
}

func (w *writer) processEvent() {
	if w.chance(100 - 45*w.processes) {
		w.processes++
		w.lines = append(w.lines, "process start")
	} else {
		w.processes--
		w.lines = append(w.lines, "process end")
	}
}
