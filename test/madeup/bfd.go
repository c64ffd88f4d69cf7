package madeup

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// BFDFile writes neighbours, and virtual routers and servers that look at them.
func BFDFile(seed uint64) string {
	m := &fileMaker{Rand: rand.New(rand.NewPCG(seed, 11))}
	for i := range 1 + m.IntN(4) {
		m.neighbour(i)
	}

	m.block("virtual_server 203.0.113.1 80", func() {
		m.line("lb_algo rr")
		m.line("lb_kind DR")
		m.line("protocol TCP")

		for i := range 1 + m.IntN(3) {
			m.block(fmt.Sprintf("real_server 192.0.2.%d 80", i+1), func() {
				for range 1 + m.IntN(6)/5 {
					m.block("BFD_CHECK", func() {
						m.some(1, func() {
							if m.IntN(10) > 0 {
								m.line("name %s", m.pick("B0 B0 B1 B2|B9"))
							}
						})
						m.some(6, m.flag("alpha"), m.say("retry", "1"), m.say("name", "B0"))
					})
				}
			})
		}
	})

	for i := range 1 + m.IntN(2) {
		m.block(fmt.Sprintf("vrrp_instance V%d", i), func() {
			m.line("interface eth0")
			m.line("virtual_router_id %d", 50+i)
			m.line("priority %s", m.pick("100 150|255"))
			m.block("virtual_ipaddress", func() { m.line("203.0.113.%d", i+1) })
			m.trackBFD()
		})
	}

	if m.IntN(3) == 0 {
		m.block("vrrp_sync_group G", func() {
			m.block("group", func() {
				m.line("V0")
				m.line("V1")
			})
			m.trackBFD()
		})
	}

	if m.IntN(8) == 0 { // the last, as keepalived's processes do not agree on which of the two they know
		m.block("bfd_instance B0", func() { m.line("neighbor_ip 192.0.2.99") })
	}

	return m.out.String()
}

func (m *fileMaker) trackBFD() {
	m.block("track_bfd", func() {
		for range 1 + m.IntN(2) {
			m.line("%s %s", m.pick("B0 B0 B1 B2|B9"), strings.Replace(m.tracked(), "254", "253", 1))
		}
	})
}

func (m *fileMaker) neighbour(i int) {
	name := fmt.Sprintf("B%d", i)
	if m.IntN(30) == 0 {
		name += strings.Repeat("x", 30)
	}

	m.block("bfd_instance "+name, func() {
		if m.IntN(15) > 0 {
			address := m.pick(fmt.Sprintf("192.0.2.%d 192.0.2.%d 2001:db8::%d|192.0.2.1 192.0.2.300", i+1, i+1, i+1))
			m.line("%s %s", m.pick("neighbor_ip neighbour_ip"), address)
			if address == "192.0.2.300" {
				return // keepalived says nothing of what follows
			}
		}

		m.some(4,
			m.say("source_ip", "192.0.2.101 192.0.2.102|2001:db8::101 x"), m.say("min_rx", "100 3.312 1|0 0.5 4294968 x"), m.say("min_tx", "100 50|0 x"),
			m.say("idle_tx", "1000 2000.5|999 x"), m.say("multiplier", "3 255|0 256 x"), m.flag("passive"), m.say("ttl", "64 255|0 256"),
			m.say("hoplimit", "255|x"), m.say("max_hops", "1 5|-2 -1 255 256 x"), m.say("weight", "10 -10|254 x"), m.flag("vrrp"), m.flag("checker"), m.unknown(),
		)
	})
}
