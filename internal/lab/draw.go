package lab

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// Draw writes the lab as text: each network with what is plugged into it, then the processes.
func (s Status) Draw(w io.Writer) error {
	var text bytes.Buffer
	fmt.Fprintf(&text, "lab %q: mode %s, layout %s, MTU %d\n", s.Name, s.Mode, s.Layout, s.MTU)
	fmt.Fprintf(&text, "VIP %s\n", strings.Join(cells(s.VIPs), "  "))

	if len(s.Gateways) > 0 {
		fmt.Fprintf(&text, "servers' gateway %s\n", strings.Join(cells(s.Gateways), "  "))
	}

	fmt.Fprintf(&text, "path: %s\n", s.Path)

	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, n := range s.Networks {
		fmt.Fprint(table, "\t\t\t\t\n")
		fmt.Fprintf(table, "%s\t\t%s\t\n", n.Name, strings.Join(cells(n.Prefixes), "\t"))
		s.drawPorts(table, n)
	}

	fmt.Fprint(table, "\t\t\t\t\n")
	s.drawProcesses(table)

	if err := table.Flush(); err != nil {
		return err
	}

	for _, node := range s.Missing {
		fmt.Fprintf(&text, "%s-%s: the namespace is missing\n", s.Name, node)
	}

	for _, vip := range s.VIPs {
		if masters := s.Masters[vip]; len(masters) > 1 {
			fmt.Fprintf(&text, "Problem: %s both hold %v: see drover vrrp there\n", join(masters), vip)
		}
	}

	for line := range strings.Lines(text.String()) {
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}

	return nil
}

// drawPorts draws the ports of a network as branches of a tree. "VIP" marks the node that answers ARP for the VIPs, and
// "VIP on lo" the nodes that hold them without answering.
func (s Status) drawPorts(w io.Writer, n Network) {
	ports := slices.DeleteFunc(slices.Clone(s.Ports), func(p Port) bool { return p.Network != n.Name })
	for i, p := range ports {
		branch := "├─"
		if i == len(ports)-1 {
			branch = "└─"
		}

		holds := ""
		switch {
		case p.Node == Director && p.Interface == "eth0":
			holds = "VIP"
		case slices.Contains(s.directors, p.Node) && p.Interface == "eth0":
			holds = s.role(p.Node, "VIP")
		case len(s.Gateways) > 0 && slices.Contains(s.directors, p.Node):
			holds = s.role(p.Node, "gateway")
		case !s.Mode.Translates() && slices.Contains(Servers, p.Node):
			holds = "VIP on lo"
		}

		var addrs []string
		for _, a := range p.Addrs {
			addrs = append(addrs, a.Addr().String())
		}

		fmt.Fprintf(w, "%s %s %s\t%v\t%s\t%s\n", branch, p.Node, p.Interface, p.MAC, strings.Join(addrs, "\t"), holds)
	}
}

// role returns a director's label in the drawing of a lab with two directors: "VIP as MASTER",
// "no VIP", or "VIP by VRRP" if the MASTER is unknown. address is the word for the address that
// VRRP moves: "VIP" or "gateway".
func (s Status) role(node, address string) string {
	if s.Masters == nil {
		return address + " by VRRP"
	}

	for _, masters := range s.Masters {
		if slices.Contains(masters, node) {
			return address + " as MASTER"
		}
	}

	return "no " + address
}

func (s Status) drawProcesses(w io.Writer) {
	for _, p := range s.Processes {
		word := "running"
		if !p.Alive {
			word = "gone"
		}
		fmt.Fprintf(w, "%s\t%s\tpid %d\t%s\t\n", p.Node, s.program(p.Node), p.PID, word)
	}

	for _, node := range s.Stopped {
		fmt.Fprintf(w, "%s\t%s\t-\tstopped\t\n", node, s.program(node))
	}
}

func (s Status) program(node string) string {
	switch {
	case s.LAMP != nil:
		return s.LAMP.Release().String()
	case slices.Contains(s.directors, node):
		return "drover"
	}

	return string(s.Server)
}

func cells[T fmt.Stringer](values []T) []string {
	var all []string
	for _, v := range values {
		all = append(all, v.String())
	}
	return all
}
