package twin

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A generator makes one scenario.
type generator struct {
	*rand.Rand
	choices
	bfd      bool
	scenario Scenario
	current  File     // of the last start or reload
	repairs  []string // steps that undo the damage so far
}

// Generate returns a scenario with this many steps, always the same for a seed.
func Generate(seed uint64, steps int) Scenario {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 28)), scenario: Scenario{Name: fmt.Sprint("seed-", seed)}}
	g.bfd = g.chance(10)
	g.global()
	g.trackers()
	g.instance(1, 100)
	g.instance(2, 65)
	g.instance(3, 30)

	if g.chance(40) {
		g.syncGroup()
	}

	for _, c := range g.choices {
		g.roll(c)
	}

	if g.chance(20) {
		g.add(Step{Line: g.pick("sysctl net/ipv4/conf/all/rp_filter 1", "sysctl net/ipv4/conf/e0/arp_ignore 2", "write S1 1", "write F1 1")})
	}

	g.add(Step{Line: "start", File: g.file()})
	for len(g.scenario.Steps) < steps {
		g.step()
	}

	return g.scenario
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) pick(options ...string) string { return options[g.IntN(len(options))] }

func (g *generator) roll(c *choice) {
	c.picked = ""
	if g.chance(c.percent) {
		c.picked = g.pick(c.options...)
	}
}

// add appends a step if it is possible now, and reports whether it was.
func (g *generator) add(step Step) bool {
	longer := Scenario{Name: g.scenario.Name, Steps: append(slices.Clip(g.scenario.Steps), step)}
	if !longer.playable() {
		return false
	}

	g.scenario = longer
	if step.File != nil {
		g.current = step.File
	}

	return true
}

// step adds at most one step. Damage is soon repaired, or most steps would find the instances in FAULT.
func (g *generator) step() {
	switch {
	case g.chance(22 * len(g.repairs)):
		i := g.IntN(len(g.repairs))
		step := Step{Line: g.repairs[i]}
		if step.Line == "start" {
			step.File = g.current
		}

		g.repairs = slices.Delete(g.repairs, i, i+1)
		g.add(step)

	case g.chance(35):
		g.reload()

	default:
		event, repair := g.event()
		if event != "" && !slices.Contains(g.repairs, repair) && g.add(Step{Line: event}) && repair != "" {
			g.repairs = append(g.repairs, repair)
		}
	}
}

// reload changes a few choices, and rarely none.
func (g *generator) reload() {
	before := make([]string, len(g.choices))
	for i, c := range g.choices {
		before[i] = c.picked
	}

	for changes := (g.IntN(12) + 4) / 5; changes > 0; {
		was := g.file()
		g.roll(g.choices[g.IntN(len(g.choices))])
		if !slices.Equal(was, g.file()) {
			changes--
		}
	}

	if !g.add(Step{Line: "reload", File: g.file()}) {
		for i, c := range g.choices {
			c.picked = before[i]
		}
	}
}

// event returns an event that concerns the current file, or "", and the step that undoes it, if one is needed.
func (g *generator) event() (event, repair string) {
	link := g.pick("e0", "e0", "e1", "e2")
	ifUsed := func(text, event, repair string) (string, string) {
		if !g.current.has(text) {
			return "", ""
		}
		return event, repair
	}

	switch g.IntN(17) {
	case 0:
		return "stop", "start"
	case 1:
		return ifUsed(link, "ip link set "+link+" down", "ip link set "+link+" up")
	case 2, 3:
		return ifUsed(link, "far ip link set "+link+" down", "far ip link set "+link+" up")
	case 4:
		return ifUsed(link, "ip link del "+link, "plug "+link)
	case 5:
		address := networks4[link].prefix + "1" + networks4[link].length + " dev " + link
		return ifUsed(link, "ip address del "+address, "ip address add "+address)
	case 6, 7:
		return g.theft(), ""
	case 8, 9, 10:
		name := g.pick("S1", "S2")
		return ifUsed("vrrp_script "+name, "write "+name+" 1", "write "+name+" 0")
	case 11, 12, 13:
		name := g.pick("F1", "F2")
		return ifUsed("track_file "+name, "write "+name+" "+g.pick("1", "1", "-1", "3", "-7", "300"), "write "+name+" 0")
	case 14, 15:
		return "peer " + g.pick("20", "120", "254"), "peer off"
	default:
		if slices.Contains(g.repairs, "peer off") { // a split brain
			return "far ip link set e0 nomaster", "far ip link set e0 master br-e0"
		}
		return "", ""
	}
}

// theft returns a step in which an administrator deletes one of the file's addresses, routes or rules, or "".
func (g *generator) theft() string {
	var steps []string
	for _, path := range g.current {
		parts := strings.Split(path, within)
		line := strings.TrimSuffix(parts[len(parts)-1], " no_track")
		switch parts[len(parts)-2] {
		case "virtual_ipaddress", "virtual_ipaddress_excluded", "static_ipaddress":
			address, _, _ := strings.Cut(strings.Fields(line)[0], "/")
			steps = append(steps, "ip address flush to "+address)
		case "virtual_routes", "static_routes":
			steps = append(steps, "ip route del "+line)
		case "virtual_rules", "static_rules":
			if strings.Contains(line, ":") {
				steps = append(steps, "ip -6 rule del "+line)
			} else {
				steps = append(steps, "ip rule del "+line)
			}
		}
	}

	return g.pick(steps...)
}
