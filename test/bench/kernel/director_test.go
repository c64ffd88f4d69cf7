//go:build bench

package kernel

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// The namespaces beside the directors': frames are made in one and counted in the other.
const (
	clientsSide = "bench-clients"
	serversSide = "bench-servers"
)

// The addresses: of the client, and of the servers behind each VIP. All next hops are permanent.
var (
	client     = netip.MustParseAddr("203.0.113.10")
	serversNet = netip.MustParsePrefix("198.51.100.0/24")
	frontMAC   = net.HardwareAddr{2, 0, 0, 0, 2, 1}
	routerMAC  = net.HardwareAddr{2, 0, 0, 0, 2, 0xfe}
)

// The VLANs of the director that has any.
const clientsVLAN, serversVLAN = 10, 20

// servers is how many there are behind each VIP: 198.51.100.2 and so on.
const servers = 4

// A mode is a forwarding method, with a VIP of its own.
type mode struct {
	option  string // ipvsadm's
	vip     netip.Addr
	arrives framesArrival
}

var (
	dr  = mode{"-g", netip.MustParseAddr("192.0.2.100"), framesArrivalARRIVED_ROUTED}
	nat = mode{"-m", netip.MustParseAddr("192.0.2.101"), framesArrivalARRIVED_MASQUERADED}
	tun = mode{"-i", netip.MustParseAddr("192.0.2.102"), framesArrivalARRIVED_TUNNELLED}
)

// A director is one of those that are compared, in a namespace of its own.
type director struct {
	t        *testing.T
	name     string
	ipvsadm  []string // the command
	drover   []string // the command; nil for ip_vs
	hasVLANs bool     // front and back each carry a VLAN, which has their addresses

	lastDrops map[string]uint64 // see locateLosses
}

// newDirector makes one between the clients' and the servers' namespaces:
//
//	clients: NAME -- front (192.0.2.1, the VIPs) DIRECTOR back (198.51.100.1) -- NAME: servers
func newDirector(t *testing.T, name string, hasVLANs bool, ipvsadm ...string) *director {
	d := &director{t: t, name: name, ipvsadm: ipvsadm, hasVLANs: hasVLANs}
	addNamespace(t, d.namespace())
	d.attach("front", clientsSide)
	d.attach("back", serversSide)

	front, back := "front", "back"
	commands := []string{fmt.Sprintf("link set front address %v up", frontMAC), "link set back up"}
	if hasVLANs {
		front, back = "clients", "servers"
		commands = append(commands,
			fmt.Sprintf("link add %s link front up type vlan id %d", front, clientsVLAN),
			fmt.Sprintf("link add %s link back up type vlan id %d", back, serversVLAN))
	}

	commands = append(commands,
		"address add 192.0.2.1/24 dev "+front,
		"address add 198.51.100.1/24 dev "+back,
		fmt.Sprintf("neighbour add 192.0.2.254 lladdr %v dev %s nud permanent", routerMAC, front),
		"route add 203.0.113.0/24 via 192.0.2.254")

	for _, m := range []mode{dr, nat, tun} {
		commands = append(commands, fmt.Sprintf("address add %v/32 dev %s", m.vip, front))
	}

	for host := range servers {
		commands = append(commands, fmt.Sprintf("neighbour add %v lladdr 02:00:00:00:03:%02x dev %s nud permanent",
			server(host), 2+host, back))
	}

	batch := strings.NewReader(strings.Join(commands, "\n") + "\n")
	_, err := execute(t.Context(), batch, "ip", "-n", d.namespace(), "-batch", "-")
	must.NoError(t, err)
	d.run(nil, "sysctl", "-qw", "net.ipv4.ip_forward=1")

	return d
}

// attach gives the director a device whose other end, by the director's name, is on another side.
func (d *director) attach(device, side string) {
	d.t.Helper()
	ip(d.t, "link add %s netns %s type veth peer name %s netns %s", d.name, side, device, d.namespace())
	ip(d.t, "-n %s link set %s up", side, d.name)
}

func (d *director) namespace() string { return "bench-" + d.name }

func server(i int) netip.Addr { return netip.AddrFrom4([4]byte{198, 51, 100, byte(2 + i)}) }

// newDrover makes a director with a data path. Each has pins of its own.
func newDrover(t *testing.T, name, program string, flags ...string) *director {
	drover := []string{"env", "DROVER_RUN=/run/drover-" + name, program}
	d := newDirector(t, name, slices.Contains(flags, "--vlan-xdp"), drover[0], drover[1], filepath.Join(filepath.Dir(program), "ipvsadm"))
	d.drover = drover

	inside(t, d.namespace(), func() {
		pinToCPU(t, 1) // its timer stays there, and takes no time from another director's frames
		d.run(nil, slices.Concat(drover, []string{"datapath", "load", "-i", "front", "-i", "back"}, flags)...)
	})
	t.Cleanup(func() { d.run(nil, append(drover, "datapath", "unload")...) })

	return d
}

// receives returns the flows as they arrive at the director.
func (d *director) receives(f framesFlows) framesFlows {
	if d.hasVLANs {
		return inVLAN(f, clientsVLAN)
	}
	return f
}

// balance makes a service for each mode.
func (d *director) balance() {
	var rules strings.Builder
	for _, m := range []mode{dr, nat, tun} {
		fmt.Fprintf(&rules, "-A -t %v:80 -s rr\n", m.vip)
		for i := range servers {
			fmt.Fprintf(&rules, "-a -t %v:80 -r %v:80 %s\n", m.vip, server(i), m.option)
		}
	}

	d.admin(strings.NewReader(rules.String()), "-R")
}

// admin runs the director's ipvsadm.
func (d *director) admin(stdin io.Reader, args ...string) (stdout []byte) {
	d.t.Helper()
	return d.run(stdin, append(d.ipvsadm, args...)...)
}

// run runs a command in the director's namespace.
func (d *director) run(stdin io.Reader, command ...string) (stdout []byte) {
	d.t.Helper()
	stdout, err := d.try(stdin, command...)
	if err != nil {
		d.t.Fatal(err)
	}
	return stdout
}

// try bounds it in time. Not by the test's context: some commands are run when it has ended.
func (d *director) try(stdin io.Reader, command ...string) (stdout []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	return execute(ctx, stdin, append([]string{"ip", "netns", "exec", d.namespace()}, command...)...)
}

func addNamespace(t *testing.T, name string) {
	t.Helper()
	ip(t, "netns add %s", name)
	t.Cleanup(func() {
		// Not the test's context: it has ended by now.
		if _, err := execute(context.Background(), nil, "ip", "netns", "delete", name); err != nil {
			t.Error(err)
		}
	})

	// A router solicitation that the second CPU sends makes that CPU poll the veth. The generator does not wait for
	// it, and overflows the ring.
	ip(t, "netns exec %s sysctl -qw net.ipv6.conf.default.disable_ipv6=1", name)
}

// ip runs ip(8).
func ip(t *testing.T, format string, args ...any) {
	t.Helper()
	if _, err := execute(t.Context(), nil, append([]string{"ip"}, strings.Fields(fmt.Sprintf(format, args...))...)...); err != nil {
		t.Fatal(err)
	}
}

func execute(ctx context.Context, stdin io.Reader, command ...string) (stdout []byte, err error) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdin = stdin
	cmd.Stdout = &out
	cmd.Stderr = &errs
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, strings.TrimSpace(errs.String()))
	}

	return out.Bytes(), nil
}
