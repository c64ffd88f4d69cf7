package madeup

import (
	"fmt"
	"math/rand/v2"
)

// PoolFile returns a file without mistakes that has n virtual servers. Their real servers are
// 198.51.100.11 to .13, and each is checked every second by a connection to its port 80.
func PoolFile(seed uint64, n int) string {
	m := &fileMaker{Rand: rand.New(rand.NewPCG(seed, 11))}
	for i := 1; i <= n; i++ {
		head := fmt.Sprintf("192.0.2.%d 80", i)
		protocol := m.pick("TCP TCP UDP")

		switch m.IntN(6) {
		case 0:
			head = fmt.Sprintf("fwmark %d", i)
		case 1:
			head = fmt.Sprintf("group G%d", i)
			m.block(fmt.Sprintf("virtual_server_group G%d", i), func() { m.line("203.0.113.%d-%d 80", 3*i, 3*i+1) })
		}

		m.block("virtual_server "+head, func() { m.pool(protocol) })
	}

	return m.out.String()
}

func (m *fileMaker) pool(protocol string) {
	m.line("delay_loop 1")
	m.line("protocol %s", protocol)
	m.line("lb_algo %s", m.pick("rr wrr lc wlc sh mh sed nq"))
	m.line("lb_kind %s", m.pick("NAT DR TUN"))

	m.some(3,
		m.say("persistence_timeout", "50 300"), m.say("quorum", "1 2 3"), m.say("sorry_server 198.51.100.250", "80"),
		func() { m.line("inhibit_on_failure") }, func() { m.line("alpha") },
	)

	for _, server := range m.Perm(3)[:1+m.IntN(3)] {
		m.block(fmt.Sprintf("real_server 198.51.100.%d 80", 11+server), func() {
			m.some(3, m.say("weight", "1 3 100"), m.say("uthreshold", "100"))
			m.block("TCP_CHECK", func() {
				m.line("connect_timeout 30")
				m.line("retry 0")
			})
		})
	}
}
