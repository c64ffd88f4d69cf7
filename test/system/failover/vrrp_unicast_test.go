package failover

import (
	"fmt"
	"testing"
)

// TestUnicastPeerWithLength checks that unicast peers may be written with a prefix length, as ip
// address prints them. If one host fell back to multicast, both would be MASTER.
func TestUnicastPeerWithLength(t *testing.T) {
	t.Parallel()

	d := newDuo(t)
	more := func(own, peer int) string {
		return fmt.Sprintf("version 3\n advert_int 0.2\n virtual_ipaddress {\n 192.0.2.100/32\n }\n unicast_src_ip 192.0.2.%d/24\n unicast_peer {\n 192.0.2.%d/24\n }", own, peer)
	}
	d.start(low, "drover", more(2, 1), 100)
	d.wants(duoVIP, low, "alone")
	d.start(high, "keepalived", more(1, 2), 150)
	d.wants(duoVIP, high, "the higher has come")
}
