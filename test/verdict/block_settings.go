package verdict

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
)

// drawACL draws an access rule or a limit of Drover.
func drawACL(d dice, s Site) Change {
	where := pick(d, "", fmt.Sprint(" --service ", s.transport(), "/", s.service()), fmt.Sprint(" --service ", s.vip()))
	return pick(d,
		script(onDirector, ACL, "drover acl add deny %v%s", d.clients(s), where),
		script(onDirector, ACL, "drover acl add deny %s%s; drover acl add allow %v%[2]s",
			inFamily(s, "0.0.0.0/0", "::/0"), where, pick(d, s.network(backNet), s.network(frontNet), d.clients(s))),
		script(onDirector, Limit, "drover acl limit --rate %d/s", pick(d, 1, 1, 2, 50)),
	)
}

// drawService edits the virtual server, or overrides its real servers.
func drawService(d dice, s Site) Change {
	edit := func(fact Fact, text string, f func(*Service)) Change {
		return Change{Machines: onDirector, Fact: fact, Text: text, Edit: f}
	}
	line := func(fact Fact, text string) Change {
		return edit(fact, text, func(v *Service) { v.Extra += "\n " + text })
	}

	servers := d.servers(s)
	each := func(fact Fact, text string, f func(*RealServer)) Change {
		return edit(fact, fmt.Sprint(text, " for ", servers), func(v *Service) {
			for _, node := range servers {
				f(&v.Servers[slices.Index(lab.Servers, node)])
			}
		})
	}

	method := pick(d, slices.DeleteFunc([]lab.Mode{lab.DR, lab.NAT, lab.TUN, lab.FNAT}, func(m lab.Mode) bool {
		return m == s.Mode
	})...)
	other := edit(Method, fmt.Sprint("lb_kind ", method), func(v *Service) {
		v.Method = method
		v.LocalAddress = false
	})

	threshold := fmt.Sprint("uthreshold ", pick(d, 1, 2, 1000))
	choices := []Change{
		other, other, other,
		each(Weight, "weight 0", func(r *RealServer) { r.Weight = 0 }),
		each(Port, "port 8080", func(r *RealServer) { r.Port = 8080 }),
		each(Limit, threshold, func(r *RealServer) { r.Extra = threshold }),
		line(Weight, fmt.Sprint("quorum ", d.between(2, 4))),
	}

	if s.Mode.Translates() && s.speaks(overTCP) {
		choices = append(choices, line(Setting, "syn_proxy"))
	}
	if s.Mode == lab.FNAT && s.speaks(overTCP) {
		choices = append(choices, slices.Repeat([]Change{line(ProxyProtocol, "proxy_protocol v2")}, 3)...)
	}

	return pick(d, choices...)
}

// drawTune sets parameters of the data path.
func drawTune(d dice, _ Site) Change {
	return pick(d,
		script(onDirector, Tune, "drover tune set am_droprate %d; drover tune set drop_packet 3", pick(d, 1, 1, 2, 10)),
		script(onDirector, Tune, "drover tune set amemthresh 100000000; drover tune set %s 1",
			pick(d, "drop_packet", "drop_entry", "secure_tcp")),
		script(onDirector, Tune, "drover tune set %s",
			pick(d, "secure_tcp 3", "drop_entry 3", "pmtu_disc 0", "sloppy_tcp 1", "conn_reuse_mode 0")),
	)
}

// drawHarmless draws a part of an administrator's ordinary day.
func drawHarmless(d dice, s Site) Change {
	scheduler := pick(d, "rr", "wlc", "sed", "mh")
	weight := d.between(2, 20)

	return pick(d,
		Change{Machines: onDirector, Text: "lb_algo " + scheduler, Edit: func(v *Service) { v.Scheduler = scheduler }},
		Change{
			Machines: onDirector,
			Text:     fmt.Sprint("weight ", weight),
			Edit:     func(v *Service) { v.Servers[0].Weight = weight },
		},
		Change{
			Machines: onDirector,
			Text:     "persistence_timeout 60",
			Edit:     func(v *Service) { v.Extra += "\n persistence_timeout 60" },
		},
		script(onDirector, "", "drover server disable %v", s.server(pick(d, s.Servers...))),
		script(onDirector, "", "drover acl add deny %v", s.outsiders(128, 7)),
		script(d.machines(s), "", "nft 'table inet ssh { chain c { type filter hook input priority 0; tcp dport 22 drop; }; }'"),
		script(d.machines(s), "", "ip neighbour flush all"),
	)
}
