package config

import (
	"hash/fnv"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// viaVIP implements check_via vip: it makes a check connect to the VIP instead of the server. The check's packets carry
// a firewall mark whose service has only this server, so the data path forwards them to that server.
func (b *Builder) viaVIP(c *checkBuild, check *checker.Check, r *realBuild, v *virtualBuild) {
	key := v.Services[0]
	switch {
	case r.Destination.Forwarding == lvs.FullNAT:
		return // clients reach the server from the director too, so the plain check tests the same path
	case key.Mark != 0 || key.Addr.Port() == 0:
		b.Warn(c.at, "check_via", "%s has no address and port to check: the check uses the server's", v.title())
		return
	case check.Kind == checker.KindMisc || check.Kind == checker.KindFile || check.Kind == checker.KindPing:
		return // these checks use no port
	case check.Kind == checker.KindUDP || check.Kind == checker.KindDNS:
		// The data path knows a client's port for minutes after its last packet, and another check may have it then.
		b.Warn(c.at, "check_via", "UDP checks go to the server")
		return
	case check.Mark != 0 || c.ip.IsValid() || c.port > 0:
		b.Warn(c.at, "check_via", "fwmark, connect_ip and connect_port have no effect with it: they are ignored")
	}

	if r.ViaMark == 0 {
		r.ViaMark = b.viaMark(v.Name + " " + r.Name)
	}

	check.Addr = key.Addr
	check.Mark = r.ViaMark

	if r.Destination.Forwarding != lvs.Masquerade {
		check.Via = r.Destination.Addr.Addr() // with NAT, the reply to the VIP comes through the server's gateway
	}
}

// The firewall marks for check_via start at viaMarks, and differ in their low 28 bits.
const (
	viaMarks    = 0x4000_0000
	viaMarkBits = 0x0fff_ffff
)

// IsCheckMark reports whether a firewall mark is in the range that check_via uses.
func IsCheckMark(mark uint32) bool { return mark&^viaMarkBits == viaMarks }

// viaMark allocates the firewall mark that steers "check_via vip" health checks to the named real
// server. The mark is a hash of the name, so it stays the same across reloads and restarts unless
// two names collide.
func (b *Builder) viaMark(name string) uint32 {
	h := fnv.New32a()
	h.Write([]byte(name)) //nolint:errcheck // it never fails

	for n := h.Sum32(); ; n++ {
		mark := viaMarks | n&viaMarkBits
		if !b.marks[mark] {
			b.marks[mark] = true
			return mark
		}
	}
}
