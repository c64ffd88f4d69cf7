package kernel

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var allowances = []allowance{
	{entry: "The services stay in the data path when the director ends,", covers: func(m *moment, key string) bool {
		return m.step() == "stop" && inTable(key) && m.drover[key] == m.before[key]
	}},
	{entry: "A restart keeps a quorum's state within the hysteresis.", lasts: true, covers: keptQuorum},
	{entry: "A restart notifies only what has changed,", covers: quietRestart},
	{entry: "Each change is notified once.", covers: repeatsNotice},
	{entry: "With `alpha`, any check that fails first causes `notify_down`.", covers: firstFailure},
	{entry: "A live server gets `notify_down` when it leaves, even while the sorry server serves.", covers: func(m *moment, key string) bool {
		return (m.step() == "stop" || m.step() == "reload") &&
			m.oldFile.has("sorry_server") &&
			m.onlyDroverSaysDown(key)
	}},
	{entry: "A reload writes a priority to the FIFO only if a tracker has changed it.", covers: ownPriorityLines},
	{entry: "A reload applies `inhibit_on_failure` to every server.", lasts: true, covers: func(m *moment, key string) bool {
		since := m.life()
		return firstWord(key) == "server" && (m.keepalived[key] == "" || m.drover[key] == "") && isIdle(m.keepalived[key]) && isIdle(m.drover[key]) &&
			slices.ContainsFunc(since, func(line string) bool { return strings.HasSuffix(line, "inhibit_on_failure") })
	}},
	{entry: "An idle sorry server leaves with the reload that removes `sorry_server_inhibit`.", lasts: true, covers: func(m *moment, key string) bool {
		return firstWord(key) == "server" && m.oldFile.has("sorry_server "+serverOf(key)) && m.drover[key] == "" && isIdle(m.keepalived[key]) &&
			m.oldFile.has("sorry_server_inhibit") && !m.file.has("sorry_server_inhibit")
	}},
	{entry: "A server that a reload adds waits for the quorum while the sorry server serves.", lasts: true, covers: func(m *moment, key string) bool {
		if firstWord(key) != "server" || !m.file.has("sorry_server") {
			return false
		}

		address := serverOf(key)
		return m.step() == "reload" &&
			m.keepalived[key] != "" &&
			isIdle(m.drover[key]) &&
			!m.oldFile.has(address) &&
			m.file.has("real_server "+address)
	}},
	{entry: "A server that a FILE_CHECK has taken out stays out through a reload.", covers: briefReturn},
	{entry: "A server that a FILE_CHECK holds out brings no quorum at a reload.", lasts: true, covers: borrowedQuorum},
	{entry: "A reload that leaves a quorum met does not report it as lost.", lasts: true, covers: falseQuorumLoss},
	{entry: "A server that a reload adds takes the result of the same check on another.", lasts: true, covers: checksAnew},
	{entry: "After a reload, the quorum alone decides whether the sorry server serves.", lasts: true, covers: sorryServerStays},
	{entry: "A server that is down stays out when a reload changes `lvs_method`.", lasts: true, covers: func(m *moment, key string) bool {
		return m.changes("lvs_method") &&
			firstWord(key) == "server" &&
			isIdle(m.before[key]) &&
			isIdle(m.drover[key]) &&
			m.keepalived[key] != ""
	}},
	{entry: "The live servers return when a reload removes a serving sorry server.", lasts: true, covers: func(m *moment, key string) bool {
		return firstWord(key) == "server" && m.oldFile.has("sorry_server") && !m.file.has("sorry_server") &&
			isIdle(m.keepalived[key]) && !isIdle(m.drover[key]) && m.file.has("real_server "+serverOf(key)) && !m.isDown(serverOf(key))
	}},
	{entry: "A group's address loses its service with the reload that removes it.", lasts: true, covers: func(m *moment, key string) bool {
		return inTable(key) && m.drover[key] == "" && m.oldFile.groupHas(key) && !m.file.groupHas(key)
	}},
	{entry: "A reload keeps the weight of a server with `misc_dynamic`.", lasts: true, covers: func(m *moment, _ string) bool {
		return m.reloadedWithoutWeight()
	}},
	{entry: "A hysteresis that is too large counts as 0.", lasts: true, covers: func(m *moment, _ string) bool {
		return m.file.hysteresisTooLarge() && m.keepalived.quorumEvents() != m.drover.quorumEvents()
	}},
	// These two cover any table, so only the sequel's start judges it.
	{entry: "A start after `kill -9` corrects the services that it finds.", lasts: true, covers: func(m *moment, key string) bool {
		// keepalived's stop leaves a group's services behind, with their inhibited servers.
		leftOver := m.restarts() &&
			m.file.has(groupBlock) &&
			m.drover[key] == "" &&
			isIdle(m.keepalived[key]) &&
			isIdle(m.before[key])
		return inTable(key) && (m.followsKill() || leftOver)
	}},
	{entry: "A reload gives the same pools as a fresh start,", lasts: true, covers: func(m *moment, key string) bool {
		return inTable(key) && slices.Contains(m.life(), "reload")
	}},
}

func inTable(key string) bool { return firstWord(key) == "service" || firstWord(key) == "server" }

// serverOf returns the address in the key of a real server.
func serverOf(key string) string {
	address, _, _ := strings.Cut(strings.Fields(key)[2], ":")
	return address
}

// groupHas reports whether one of the group's optional lines has the VIP of a key.
func (d draft) groupHas(key string) bool {
	vip, _, _ := strings.Cut(strings.Fields(key)[1], ":")
	if vip == "192.0.2.2" || vip == "192.0.2.3" {
		vip = "192.0.2.2-3"
	}
	return d.has(groupBlock + within + vip + " ")
}

// changes reports whether the step adds, changes or removes a keyword.
func (m *moment) changes(keyword string) bool {
	return m.step() == "reload" && slices.ContainsFunc(slices.Concat(m.file, m.oldFile), func(e entry) bool {
		return e.word() == keyword && slices.Contains(m.file, e) != slices.Contains(m.oldFile, e)
	})
}

// replacesServers reports whether the step changes the lvs_method of a mark. That changes the ports of all its servers.
func (m *moment) replacesServers() bool { return m.file.has("fwmark") && m.changes("lvs_method") }

// revives reports whether keepalived has brought a server back in the middle of a reload: its
// failed check is gone, or is a FILE_CHECK. It then judges the quorum before it has carried over
// the state of later servers and of the sorry server.
func (m *moment) revives() bool {
	for key, value := range m.keepalived {
		if strings.HasPrefix(key, "fifo RS") && strings.HasPrefix(value, "UP") {
			return m.step() == "reload"
		}
	}
	return false
}

// quorumEvents returns the FIFO's lines about the virtual server.
func (o observation) quorumEvents() string {
	for key, value := range o {
		if strings.HasPrefix(key, "fifo VS") {
			return value
		}
	}
	return ""
}

// serving reports whether the sorry server of a file gets traffic, and whether a real server does.
func (o observation) serving(file draft) (sorry, live bool) {
	for key, options := range o {
		if firstWord(key) == "server" && !isIdle(options) {
			isSorry := file.has("sorry_server " + serverOf(key))
			sorry, live = sorry || isSorry, live || !isSorry
		}
	}

	return sorry, live
}

// isDown reports whether the scenario has stopped the real server with this address.
func (m *moment) isDown(address string) (down bool) {
	prefix := "server " + strconv.Itoa(1+slices.Index(poolServers, address)) + " "
	for _, line := range m.history {
		if state, ok := strings.CutPrefix(line, prefix); ok {
			down = state == "down"
		}
	}

	return down
}

// isIdle reports whether a server with these options is absent, or has weight 0.
func isIdle(options string) bool { return options == "" || strings.Contains(options+" ", "-w 0 ") }

// isNotice reports whether a key has the notifications of a real or virtual server.
func isNotice(key string) bool { return strings.Contains(key, " RS") || strings.Contains(key, " VS") }

func events(value string) []string {
	if value == "" {
		return nil
	}
	return strings.Split(value, ", ")
}

// repeatsNotice covers a notification that keepalived sends twice in a step, or again for a new check with alpha.
func repeatsNotice(m *moment, key string) bool {
	once := slices.Compact(events(m.keepalived[key]))
	newCheck := slices.ContainsFunc(m.file, func(e entry) bool {
		isCheck := strings.HasSuffix(e.word(), "_CHECK") || e.word() == "HTTP_GET"
		return isCheck && m.oldFile.has(e.block) && !slices.Contains(m.oldFile, e)
	})
	if newCheck && m.file.has("alpha") && strings.Contains(key, " RS") && len(once) == 1 && m.drover[key] == "" {
		return true
	}

	if m.step() == "reload" &&
		strings.HasPrefix(key, "fifo INSTANCE") &&
		len(once) == 1 &&
		m.keepalived[key] != once[0] {
		return strings.HasPrefix(once[0], "FAULT ") && slices.Equal(once, m.droverStates(key))
	}

	return isNotice(key) && slices.Equal(once, events(m.drover[key]))
}

// firstFailure covers the notify_down of a server that alpha has kept out since it was configured.
// A FILE_CHECK can hold the server out until a later step, and then the FIFO must have no line
// about that server yet.
func firstFailure(m *moment, key string) bool {
	if !m.file.has("alpha") || !m.onlyDroverSaysDown(key) {
		return false
	}

	if m.loads() {
		return m.file.has("HTTP_GET") || m.file.has("FILE_CHECK")
	}

	return m.file.has("FILE_CHECK") && m.told[m.fifoKey(key)] == ""
}

// briefReturn covers the notifications of a server that keepalived adds for a moment at a reload,
// and of the quorum that it brings. The reload's own changes of the quorum may follow those.
func briefReturn(m *moment, key string) bool {
	if m.step() != "reload" || !m.oldFile.has("FILE_CHECK") || !isNotice(key) {
		return false
	}
	if strings.Contains(key, " VS") && m.quorumFlaps() {
		return true
	}

	cycle := strings.HasSuffix(strings.Join(slices.Compact(events(m.keepalived[key])), ", "), "UP, DOWN") ||
		strings.HasSuffix(m.keepalived[key], "_up") && strings.Contains(m.keepalived[key], "_down")
	newSorry := m.changes("sorry_server") &&
		(m.drover[key] == "quorum_down" || m.drover[key] == "DOWN") &&
		strings.Contains(key, " VS")
	return cycle && (m.drover[key] == "" || newSorry)
}

// quorumFlaps reports whether keepalived notifies the quorum back and forth while it revives a
// server, and ends with Drover's state. Drover may notify one change, and no state that it has
// notified before.
func (m *moment) quorumFlaps() bool {
	if !m.revives() || len(events(m.keepalived.quorumEvents())) < 2 {
		return false
	}

	before := m.told.hasQuorum()
	after := m.keepalived.hasQuorum()
	switch {
	case before == after:
		return m.drover.quorumEvents() == ""
	case after:
		return m.drover.quorumEvents() == "UP"
	default:
		return m.drover.quorumEvents() == "DOWN"
	}
}

// borrowedQuorum covers a quorum that keepalived gains with such a server, and then keeps by the
// hysteresis. If keepalived also leaves its sorry server in place, neither table shows the weights.
// The sequel's start then judges Drover's table.
func borrowedQuorum(m *moment, key string) bool {
	onlyKeepalivedGains := m.keepalived.quorumEvents() == "UP" && m.drover.quorumEvents() == ""
	brieflyAdds := m.oldFile.has("FILE_CHECK") && m.revives()
	sorryServes, _ := m.keepalived.serving(m.file)
	mayKeep := m.withinHysteresis() || sorryServes && m.file.sum("hysteresis") > 0

	return strings.Contains(key, " VS") && brieflyAdds && onlyKeepalivedGains && mayKeep
}

// falseQuorumLoss covers a loss that keepalived reports in the middle of a reload. It judges the
// remaining servers by the old quorum, or by the servers up to one that it revives. A hysteresis can
// then keep the quorum lost.
func falseQuorumLoss(m *moment, key string) bool {
	if m.step() != "reload" || m.drover[key] != "" || !strings.Contains(key, " VS") {
		return false
	}

	switch m.keepalived.quorumEvents() {
	case "DOWN, UP":
		return m.revives()
	case "DOWN":
		remaining := slices.DeleteFunc(slices.Clone(m.oldFile), func(e entry) bool { return !m.file.has(e.block) })
		tooFewRemain := min(remaining.totalWeight(), m.file.totalWeight()) < m.oldFile.quorum()
		staysLost := m.revives() && m.told.hasQuorum() && m.withinHysteresis()
		return tooFewRemain || staysLost || m.replacesServers()
	}

	return false
}

// checksAnew covers what keepalived notifies while a failed server that a reload has replaced still
// counts as up: the quorum that it brings, and with rs_init_notifies the server itself.
func checksAnew(m *moment, key string) bool {
	if !m.replacesServers() {
		return false
	}
	if strings.Contains(key, " VS") {
		return len(events(m.keepalived[key])) > len(events(m.drover[key]))
	}

	inFIFO := m.keepalived[key] == "UP, DOWN" && m.drover[key] == "DOWN"
	inCalls := m.keepalived[key] == "notify_down, notify_up" && m.drover[key] == "notify_down" // calls are sorted
	return inFIFO || inCalls
}

// sorryServerStays covers a pool in which keepalived's sorry server serves beside a real server, or
// in spite of the quorum. In Drover's pool only one kind may serve.
func sorryServerStays(m *moment, key string) bool {
	stays, beside := m.keepalived.serving(m.file)
	sorry, live := m.drover.serving(m.file)

	return firstWord(key) == "server" &&
		m.revives() &&
		stays &&
		sorry != live &&
		(beside || live && strings.HasSuffix(m.keepalived.quorumEvents(), "UP"))
}

// ownPriorityLines covers the lines that keepalived writes or leaves out because it computes each
// priority anew, from the configured one. Drover's only line must be about a change.
func ownPriorityLines(m *moment, key string) bool {
	states := slices.DeleteFunc(events(m.keepalived[key]), func(e string) bool {
		return strings.HasPrefix(e, "BACKUP_PRIORITY ")
	})
	return m.loads() && strings.HasPrefix(key, "fifo INSTANCE") && slices.Equal(states, m.droverStates(key))
}

// droverStates returns an instance's lines in Drover's FIFO, without the one for a priority that a reload has changed.
func (m *moment) droverStates(key string) []string {
	got := events(m.drover[key])
	if m.step() == "reload" && m.before["priority"] != m.drover["priority"] {
		got = slices.DeleteFunc(got, func(e string) bool {
			return strings.HasSuffix(e, "_PRIORITY "+m.drover["priority"])
		})
	}

	return got
}

// loads reports whether the step has the daemons read their file.
func (m *moment) loads() bool {
	return slices.Contains([]string{"start", "resume", "reload"}, m.step())
}

func (m *moment) onlyDroverSaysDown(key string) bool {
	return strings.Contains(key, " RS") &&
		m.keepalived[key] == "" &&
		(m.drover[key] == "DOWN" || m.drover[key] == "notify_down")
}

var dynamicStatus = regexp.MustCompile(`^write (D\d) (\d+)$`)

// reloadedWithoutWeight reports whether a reload has come while a script with misc_dynamic named no weight.
func (m *moment) reloadedWithoutWeight() bool {
	without := map[string]bool{}
	for i, line := range m.history {
		if found := dynamicStatus.FindStringSubmatch(line); found != nil {
			without[found[1]] = found[2] == "0" || found[2] == "1"
		}
		if line == "reload" && i >= len(m.history)-len(m.life()) && (without["D1"] || without["D2"] || without["D3"]) {
			return true
		}
	}

	return false
}

// quorum returns the weight that the virtual server needs. Neither daemon asks for more than all servers have.
func (d draft) quorum() int { return min(max(d.sum("quorum"), 1), d.totalWeight()) }

// hysteresisTooLarge is also true without a hysteresis, if all weights are 0.
func (d draft) hysteresisTooLarge() bool {
	return d.has("real_server") && d.sum("hysteresis") >= d.quorum()
}

// totalWeight adds up the weights of the real servers. One that names none has 1.
func (d draft) totalWeight() int {
	total := d.sum("weight")
	for _, server := range poolServers {
		if block := "real_server " + server + " ${ID}"; d.has(block) && !d.has(block+within+"weight ") {
			total++
		}
	}

	return total
}

// sum adds up the values of a keyword in the blocks of a virtual server and its real servers.
func (d draft) sum(keyword string) (sum int) {
	for _, e := range d {
		for line := range strings.SplitSeq(e.lines, "; ") {
			if value, ok := strings.CutPrefix(line, keyword+" "); ok {
				n, _ := strconv.Atoi(value) // 0 if it is no number
				sum += n
			}
		}
	}

	return sum
}
