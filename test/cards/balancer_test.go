//go:build kernel61

package cards

import (
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/links"
)

// A balancer is Drover or ip_vs, with a node of its own.
type balancer interface {
	// serve gives it the site's service.
	serve(s *site)
	// reconfigure changes a setting of one of the director's devices, or of its ports.
	reconfigure(s *site, device string, change func() error) error
	// checkHooks fails the test if the packets take other hooks.
	checkHooks(s *site, want Hooks)
}

// ipvs is the kernel's balancer, and the judge.
type ipvs struct{}

func (ipvs) serve(s *site) {
	s.set(s.director, "ipv4/ip_forward=1", "ipv6/conf/all/forwarding=1")
	s.run(s.director, "ipvsadm -R", s.rules()...)
}

func (ipvs) reconfigure(_ *site, _ string, change func() error) error { return change() }

func (ipvs) checkHooks(*site, Hooks) {}

// drover is the data path as commands leave it: no daemon follows the host, and the test sets no sysctl for it.
type drover struct{}

// addDrover makes a node on which the data path stays loaded until the test ends.
func addDrover(t *testing.T, node string) {
	t.Helper()
	addNodes(t, node)
	t.Cleanup(func() { network{links.Nodes{T: t}}.run(node, "drover datapath unload") })
}

func (drover) serve(s *site) {
	// Linux 6.12 hangs when it removes a virtio card whose XDP has queues of its own.
	if s.layout.Card == Virtio || s.layout.Back == Virtio {
		s.Cleanup(func() { s.run(s.director, "drover datapath load --hook tc "+s.interfaceFlags()) })
	}

	load := "drover datapath load --connections 16384 " + s.interfaceFlags()
	if s.layout.VLANXDP {
		load += " --vlan-xdp"
		s.Cleanup(func() { s.run(s.director, "drover datapath load --vlan-xdp=false "+s.interfaceFlags()) })
	}

	s.run(s.director, load)
	s.run(s.director, "drover ipvsadm -R", append([]string{"-C"}, s.rules()...)...)
}

func (s *site) interfaceFlags() string { return "--interface " + s.front + " --interface " + s.back }

// reconfigure follows the guide if a driver refuses a change under XDP, as igb does jumbo frames and virtio queues.
func (drover) reconfigure(s *site, device string, change func() error) error {
	refusal := change()

	// Only a process can move a hook: a director, or else the next ipvsadm command.
	if s.layout.HooksAfterEvent() != s.layout.HooksAtLoad() {
		s.run(s.director, "drover ipvsadm -Ln")
	}

	if refusal == nil {
		return nil
	}

	s.Logf("%s moves to TC for the change, because of: %v", device, refusal)
	s.run(s.director, "drover datapath load --hook tc --interface "+device)
	if err := change(); err != nil {
		return err
	}

	s.run(s.director, "drover datapath load --hook auto --interface "+device)

	// The packets that waited in virtio's ring when XDP came had unfinished checksums.
	s.excusedSums = s.wrongSums()
	return nil
}

// logState logs what Drover and the drivers have counted.
func (s *site) logState() {
	status, _ := s.Exec(s.director, "", "drover", "datapath", "status")
	s.Log(routine.ReplaceAllString(status, ""))

	for _, u := range s.uplinks {
		for _, c := range u.cables {
			counters, _ := s.Exec(s.director, "", "ethtool", "-S", c.name)
			s.Log(c.name, strings.Join(counted.FindAllString(counters, -1), ", "))
		}
	}
}

// counted matches a driver's counter that is not 0.
var counted = regexp.MustCompile(`\w[\w ]*: [1-9]\d*`)

// routine matches what a status has for every layout: programs, maps, and counters at 0.
var routine = regexp.MustCompile(`(?ms:^Programs$.*^Packets$)|(?m:^  \w+ +\w+ +0  .*\n)`)
