package twin

import (
	"fmt"
	"strings"
)

// A choice is a part of a file that a reload can add, change or remove.
type choice struct {
	block   string   // the path of its block
	percent int      // how often a file has it
	options []string // each is one or more lines, separated by "; "
	needs   *choice  // what the file must have too, or nil
	picked  string
}

// choices are all the parts that the files of one scenario can have, in the file's order.
type choices []*choice

// in returns a function that adds choices to a block. Each needs what the block needs.
func (all *choices) in(block string, needs *choice) func(percent int, options ...string) *choice {
	return func(percent int, options ...string) *choice {
		c := &choice{block: block, percent: percent, options: options, needs: needs}
		*all = append(*all, c)
		return c
	}
}

func (c *choice) present() bool { return c == nil || c.picked != "" && c.needs.present() }

// file returns the file with the picked options, without trackers that nothing refers to.
func (all choices) file() File {
	var f File
	used := map[string]bool{}
	for _, c := range all {
		if !c.present() {
			continue
		}

		for line := range strings.SplitSeq(c.picked, "; ") {
			f = append(f, c.block+within+line)
			used[reference(f[len(f)-1])] = true
		}
	}

	for _, head := range f.heads("") {
		keyword, _, _ := strings.Cut(head, " ")
		if strings.Contains("vrrp_script track_file bfd_instance", keyword) && !used[head] {
			f = f.without(head)
		}
	}

	return parseFile(strings.Split(strings.TrimSpace(f.resolved().String()), "\n"))
}

// each returns format with each of the values, which are separated by "|".
func each(format, values string) []string {
	var options []string
	for value := range strings.SplitSeq(values, "|") {
		options = append(options, strings.TrimSpace(strings.ReplaceAll(format, "%s", value)))
	}
	return options
}

// scripts returns lines that have each of the keywords record its calls for an object.
func scripts(object string, keywords ...string) string {
	var lines []string
	for _, keyword := range keywords {
		lines = append(lines, fmt.Sprintf(`%s "${CALL} %s %s"`, keyword, object, keyword))
	}
	return strings.Join(lines, "; ")
}

func (all *choices) global() {
	add := all.in("global_defs", nil)
	add(100, "script_user root; dynamic_interfaces")
	fifo := add(50, "notify_fifo ${DIR}/all.fifo", "vrrp_notify_fifo ${DIR}/vrrp.fifo; lvs_notify_fifo ${DIR}/lvs.fifo")
	add(25, "vrrp_notify_priority_changes true")
	all.in("global_defs", fifo)(15, `notify_fifo_script "${READER}"; vrrp_notify_fifo_script "${READER}"`)

	all.in("static_ipaddress", nil)(15, each("%s", "198.51.100.50/32 dev e1|198.51.100.51/24 dev e1|2001:db8:1::50/64 dev e1")...)
	all.in("static_routes", nil)(15, each("203.0.113.224/28 %s", "via 192.0.2.2 dev e0|via 192.0.2.3 dev e0|dev e0 table 9")...)
	all.in("static_rules", nil)(15, each("from 203.0.113.224/28 %s", "table 9 priority 900|table 8 priority 900|table 9 priority 901")...)
}

func (all *choices) trackers() {
	for _, name := range []string{"S1", "S2"} {
		add := all.in("vrrp_script "+name, nil)
		add(100, `script "${EXIT} `+name+`"; interval 1; timeout 30`)
		add(50, each("weight %s", "20|-20|-90|30 reverse")...)
		add(15, "rise 2", "fall 2")
		add(10, "init_fail")
	}

	for _, name := range []string{"F1", "F2"} {
		add := all.in("track_file "+name, nil)
		add(100, "file ${DIR}/"+name)
		add(60, each("weight %s", "0|10|-10|-100|2 reverse")...)
	}

	all.in("bfd_instance B1", nil)(100, "neighbor_ip 192.0.2.${FAR}; min_rx ${BFD}; min_tx ${BFD}; multiplier 5")
}

// tracks adds what an instance or a sync group can track.
func (g *generator) tracks(add func(int, ...string) *choice, percent int) {
	const weights = "||weight 0|weight 15|weight -45|weight 25 reverse"
	add(percent, each("track_interface > e2 %s", weights)...)
	add(percent, each("track_script > "+g.pick("S1", "S2")+" %s", weights)...)
	add(percent, each("track_file > "+g.pick("F1", "F2")+" %s", "||weight 0|weight 3|weight -60")...)

	if g.bfd {
		add(2*percent, each("track_bfd > B1 %s", weights)...)
	}
}

// A network is the addressing of one link, for one family.
type network struct{ prefix, length string }

var (
	networks4 = map[string]network{"e0": {"192.0.2.", "/24"}, "e1": {"198.51.100.", "/24"}, "e2": {"203.0.113.", "/25"}}
	networks6 = map[string]network{
		"e0": {"2001:db8::", "/64"},
		"e1": {"2001:db8:1::", "/64"},
		"e2": {"2001:db8:2::", "/64"},
	}
)

func (g *generator) instance(n, percent int) {
	name := fmt.Sprint("V", n)
	link := "e0"
	other := "e1"
	if g.chance(30) {
		link, other = other, link
	}

	networks := networks4
	foreign := networks6
	destination := fmt.Sprintf("203.0.113.%d/28", 128+16*n)
	timing := "version 3; advert_int ${ADVERT}"
	if g.chance(20) {
		networks = networks6
		foreign = networks4
		destination = fmt.Sprintf("2001:db8:f%d::/64", n)
	} else if g.chance(4) {
		timing = "version 2; advert_int 1; authentication > auth_type PASS; authentication > auth_pass secret"
	}

	here := networks[link]
	vip := func(on network, i int) string { return fmt.Sprint(on.prefix, 100+10*n+i) }

	exists := g.in("vrrp_instance "+name, nil)(percent, "interface "+link+"; "+timing)
	add := g.in("vrrp_instance "+name, exists)
	add(100, each(fmt.Sprintf("virtual_router_id %%s%d", n), "5|5|5|6")...)
	add(80, each("priority %s", "50|100|150|150|200|250")...) // without one, state MASTER makes an address owner
	add(30, "state MASTER", "nopreempt", "nopreempt", "preempt_delay ${ADVERT}")
	add(10, "dont_track_primary")
	add(10, "promote_secondaries")

	if g.chance(25) {
		add(70, "use_vmac", "use_vmac", "use_vmac vmac"+name, "use_vmac; vmac_xmit_base")
	} else {
		add(25, "unicast_src_ip "+here.prefix+"${NEAR}; unicast_peer > "+here.prefix+"${FAR}")
	}

	add(100, each("virtual_ipaddress > %s", vip(here, 0)+"|"+vip(here, 0)+here.length+"|"+vip(here, 1)+"|"+vip(here, 1)+" dev "+link)...)
	add(30, each("virtual_ipaddress > %s", vip(here, 2)+here.length+"|"+vip(networks[other], 2)+" dev "+other+"|"+
		vip(networks["e2"], 2)+networks["e2"].length+" dev e2|"+vip(networks["e2"], 2)+" dev e2 no_track")...)
	add(20, each("virtual_ipaddress_excluded > %s", vip(here, 3)+"|"+vip(foreign[link], 3)+"|"+vip(networks[other], 3)+" dev "+other)...)

	gateway := "via " + here.prefix + "2 dev " + link
	add(35, each("virtual_routes > "+destination+" %s", gateway+"|"+gateway+" metric 7|via "+here.prefix+"3 dev "+link+"|"+
		gateway+" table 7|dev "+other+"|"+gateway+" no_track")...)
	add(10, fmt.Sprintf("virtual_routes > default %s table 1%d", gateway, n), "virtual_routes > blackhole "+destination+" table 6")
	add(25, each("virtual_rules > from "+destination+" %s", "table 7 priority 700|table 6 priority 700|table 7 priority 701 no_track|table 7")...)
	g.tracks(add, 25)
	add(60, scripts(name, "notify"))
	add(50, scripts(name, "notify_master", "notify_backup", "notify_fault", "notify_stop"))
	add(20, "notify_deleted", scripts(name, "notify_deleted"))
	add(15, scripts(name, "notify_master_rx_lower_pri"))
}

func (g *generator) syncGroup() {
	exists := g.in("vrrp_sync_group G", nil)(75, "group > V1; group > V2")
	add := g.in("vrrp_sync_group G", exists)
	add(40, "group > V3")
	add(40, "sync_group_tracking_weight")
	g.tracks(add, 15)
	add(60, scripts("G", "notify"))
	add(40, scripts("G", "notify_master", "notify_backup", "notify_fault", "notify_stop"))
}
