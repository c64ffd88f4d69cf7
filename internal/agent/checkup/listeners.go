package checkup

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A listener is a listening TCP or SCTP socket, or a UDP socket without a peer.
type listener struct{ netip.AddrPort }

// accepts reports whether the socket gets the packets for an address. One on [::] is taken to accept IPv4 too.
func (l listener) accepts(addr netip.Addr) bool {
	coversFamily := l.Addr().Is6() || addr.Is4()
	return l.Addr() == addr || l.Addr().IsUnspecified() && coversFamily
}

// readListeners reads /proc, because asking by netlink would load the module tcp_diag.
func readListeners() (all []listener, err error) {
	for _, name := range []string{"tcp", "tcp6", "udp", "udp6"} {
		file, err := os.Open("/proc/thread-self/net/" + name)
		if errors.Is(err, fs.ErrNotExist) { // without IPv6
			continue
		} else if err != nil {
			return nil, fmt.Errorf("list sockets: %w", err)
		}

		found, err := parseListeners(file, strings.HasPrefix(name, "tcp"))
		file.Close()
		if err != nil {
			return nil, fmt.Errorf("list sockets: %w", err)
		}

		all = append(all, found...)
	}

	sctp, err := readSCTPListeners()
	return append(all, sctp...), err
}

// parseListeners parses a table of sockets (proc_net(5)). TCP's begins with the listeners, and may have millions of
// connections after them.
func parseListeners(r io.Reader, tcp bool) (all []listener, err error) {
	const listening, unconnected = "0A", "07"
	lines := bufio.NewScanner(r)
	for lines.Scan(); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) < 4 || !tcp && fields[3] != unconnected {
			continue
		}
		if tcp && fields[3] != listening {
			break
		}

		address, port, _ := strings.Cut(fields[1], ":")
		raw, err := hex.DecodeString(address)
		number, errPort := strconv.ParseUint(port, 16, 16)
		if err != nil || errPort != nil || len(raw) != 4 && len(raw) != 16 {
			return nil, fmt.Errorf("%q: expected an address and a port", fields[1])
		}

		for word := range slices.Chunk(raw, 4) { // each is in the host's byte order
			binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
		}

		addr, _ := netip.AddrFromSlice(raw)
		all = append(all, listener{netip.AddrPortFrom(addr.Unmap(), uint16(number))})
	}

	return all, lines.Err()
}

// webPorts are examined if the operator names no port. Other programs, such as sshd, listen on one address on purpose.
var webPorts = []uint16{80, 443}

func (c *checkup) listeners(vip netip.AddrPort) {
	if vip.Port() != 0 {
		c.port(vip)
		return
	}

	for _, port := range webPorts {
		servesPort := func(l listener) bool { return l.Port() == port && !l.Addr().IsLoopback() }
		if slices.ContainsFunc(c.facts.listeners, servesPort) && c.Mode != NAT {
			c.port(netip.AddrPortFrom(vip.Addr(), port))
		}
	}

	if c.Mode != NAT &&
		!slices.ContainsFunc(c.facts.listeners, func(l listener) bool { return l.accepts(vip.Addr()) }) &&
		c.refused == 0 {
		c.report.Add(problem.VIPNoListener, status.Values{
			"service":                       vip.Addr().String(),
			"wanted":                        vip.Addr().String(),
			"listeners":                     "none for it",
			"listeners" + problem.InChinese: "没有",
		})
	}

	c.report.Skip("whether a program listens on the service's port: name it with --vip VIP:PORT", "服务端口是否有程序监听：请用 --vip VIP:PORT 指定端口")
}

func (c *checkup) port(vip netip.AddrPort) {
	var others []string
	for _, l := range c.facts.listeners {
		if l.Port() != vip.Port() {
			continue
		}
		servesNAT := c.Mode == NAT && !l.Addr().IsLoopback()
		servesVIP := c.Mode != NAT && l.accepts(vip.Addr())
		if servesNAT || servesVIP {
			return
		}

		others = append(others, l.String())
	}

	v := status.Values{
		"service":   vip.String(),
		"wanted":    vip.String(),
		"listeners": strings.Join(slices.Compact(others), ", "),
	}

	port := strconv.Itoa(int(vip.Port()))
	if c.Mode == NAT {
		v["wanted"] = "port " + port + " of its own address"
		v["wanted"+problem.InChinese] = "本机地址的 " + port + " 端口"
	}

	if len(others) == 0 {
		v["listeners"] = "none on that port"
		v["listeners"+problem.InChinese] = "该端口上没有"
	}

	c.refused++
	c.report.Add(problem.VIPNoListener, v)
}
