package rules

import (
	"bytes"
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Packet describes a hypothetical incoming packet to explain.
type Packet struct {
	Protocol    string         `json:"protocol" jsonschema:"enum=tcp,enum=udp,enum=sctp"`
	Source      netip.AddrPort `json:"source"`
	Destination netip.AddrPort `json:"destination"`
	Interface   string         `json:"interface,omitempty"`                    // on which it arrives; default: by the route to the source
	Flags       string         `json:"flags,omitempty" jsonschema:"example=A"` // of TCP: any of S, F, R and A; default: S. One of them stands for SCTP's INIT, SHUTDOWN, ABORT or SACK
}

func (p Packet) query() (datapath.Query, error) {
	q := datapath.Query{
		Protocol:  protocols[p.Protocol],
		From:      p.Source,
		To:        p.Destination,
		Interface: p.Interface,
		Flags:     p.Flags,
	}
	switch {
	case q.Protocol == lvs.ProtocolNone:
		return q, control.Invalid("protocol", "protocol %.40q: expected tcp, udp or sctp", p.Protocol)
	case strings.Trim(p.Flags, "SFRA") != "":
		return q, control.Invalid("flags", "flags %s: expected any of S, F, R and A", p.Flags)
	case q.Protocol == lvs.SCTP && len(p.Flags) > 1:
		return q, control.Invalid("flags", "flags %s: for SCTP, expected one of S, F, R and A", p.Flags)
	case q.From.Addr().Is4() != q.To.Addr().Is4():
		return q, refused("destination", "source and destination are of different families")
	case p.Interface != "":
		if _, err := datapath.InterfaceByName(p.Interface); err != nil {
			return q, refused("interface", "interface %q does not exist here", p.Interface)
		}
	}

	return q, nil
}

// An Explanation says what the data path would do with a packet, and why.
type Explanation struct {
	Interface string   `json:"interface"`
	Verdict   string   `json:"verdict"`
	Outcome   string   `json:"outcome"`
	Help      string   `json:"help"`
	Mark      uint32   `json:"mark,omitempty"`
	MarkRules []string `json:"mark_rules,omitempty"`
	Access    string   `json:"access_rule,omitempty"`
	Known     bool     `json:"known"`
	Service   string   `json:"service,omitempty"`
	Scheduler string   `json:"scheduler,omitempty"`
	Server    string   `json:"server,omitempty"`
	Device    string   `json:"device,omitempty"`
	Frame     []byte   `json:"frame,omitempty"`
	Choices   []Choice `json:"choices,omitempty"`

	Packet     string `json:"packet"`            // the packet, in words
	Connection string `json:"connection"`        // the one that the packet belongs to or opens, in words
	Advice     string `json:"advice,omitempty"`  // what to do about the outcome
	Headers    string `json:"headers,omitempty"` // of the frame, in words
}

// A Choice describes one real server in the explanation of a packet, and says why the packet would go to it or not.
type Choice struct {
	Server     string `json:"server"`
	Weight     int32  `json:"weight"`
	Why        string `json:"why"`
	Forwarding string `json:"forwarding"`
	Active     uint32 `json:"active"`
	Inactive   uint32 `json:"inactive"`
}

// Explain runs the data path's programs on a copy of its state. While it runs, the copy takes as
// much memory as the original.
func Explain(p Packet) (Explanation, error) {
	q, err := p.query()
	if err != nil {
		return Explanation{}, err
	}

	e, err := read(func(t active.Table) (*datapath.Explanation, error) { return t.Explain(q) })
	if err != nil {
		return Explanation{}, err
	}

	return explanationOf(q, e), nil
}

func explanationOf(q datapath.Query, e *datapath.Explanation) Explanation {
	row := Explanation{
		Interface:  e.Interface,
		Verdict:    e.Outcome.Verdict,
		Outcome:    e.Outcome.Name,
		Help:       e.Outcome.Help,
		Mark:       e.Mark,
		Known:      e.Existing != nil,
		Device:     e.Device,
		Frame:      e.Frame,
		Headers:    frameText(e.Frame),
		Packet:     fmt.Sprintf("%s %s > %s", q.Protocol, q.From, q.To),
		Connection: "none",
		Advice:     advice[e.Outcome.Verdict+" "+e.Outcome.Name],
	}

	if q.Protocol == lvs.SCTP {
		row.Advice = strings.Replace(row.Advice, "a reset", "an ABORT or an ICMP error", 1) // the latter without the module sctp
	}
	if e.Device != "lo" && bytes.HasPrefix(e.Frame, make([]byte, 6)) {
		row.Advice = "the next hop's MAC address is unknown, so the packet waits for it"
	}

	if c := e.Existing; c != nil {
		row.Connection = fmt.Sprintf("known, %s, to %s", lvs.StateName(c.Protocol, c.State), serverSide(c))
	} else if e.Created != nil {
		row.Connection = fmt.Sprintf("none: it opens one, to %s", serverSide(e.Created))
	}

	if e.Service != nil {
		row.Service = e.Service.Text()
		row.Scheduler = e.Service.Scheduler
	}

	for _, r := range e.Marks {
		row.MarkRules = append(row.MarkRules, FormatMark(r))
	}

	if e.Access != nil {
		row.Access = FormatAccess(*e.Access)
	}
	if e.Chosen.IsValid() {
		row.Server = e.Chosen.String()
	}

	for _, c := range e.Choices {
		row.Choices = append(row.Choices, Choice{c.Addr.String(), c.Weight, c.Why, c.Forwarding.String(), c.ActiveConns, c.InactConns})
	}

	return row
}

// serverSide returns a connection's server and, with FULLNAT, the source that the server sees.
func serverSide(c *lvs.Connection) string {
	if c.Local.IsValid() {
		return fmt.Sprintf("%s from %s", c.Destination, c.Local)
	}
	return c.Destination.String()
}
