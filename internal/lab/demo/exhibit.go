package demo

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/capture"
)

// exhibits returns the demo events that illustrate the packet capture. The first shows a request
// before and after the director. The second shows a reply likewise in modes NAT and FNAT, and
// otherwise the bridge ports that the replies crossed.
func (e *evidence) exhibits() []Event {
	var events []Event
	if c, ok := e.show(e.requests, "GET /", "The packet with the request"); ok {
		events = append(events, c)
	}

	if !e.mode.Translates() {
		return append(events, e.sightings())
	}

	if c, ok := e.show(e.replies, "HTTP/1.1 ", "The packet with the reply"); ok {
		events = append(events, c)
	}

	return events
}

// show finds the first forwarded packet whose TCP payload has the given prefix, and returns an event that compares its
// headers before and after the director. It returns false if c has no such packet.
func (e *evidence) show(c crossings, payload, title string) (Crossing, bool) {
	i := slices.IndexFunc(c.pairs, func(p pair) bool { return bytes.HasPrefix(p.before.Payload, []byte(payload)) })
	if i < 0 {
		return Crossing{}, false
	}

	before, after := c.pairs[i].before, c.pairs[i].after
	changed := capture.Differences(before, after)
	shown := Crossing{
		Packet:      fmt.Sprintf("%s, %d bytes, before and after the director", title, len(before.Data)),
		Before:      e.owner(before.From) + " > " + e.owner(before.To),
		After:       e.owner(after.From) + " > " + e.owner(after.To),
		Rest:        before.Rest(),
		RestChanged: slices.Contains(changed, capture.Other),
	}

	for _, f := range before.Fields {
		g, _ := after.Field(f.Name)
		shown.Rows = append(shown.Rows, CrossingRow{f.Name, f.Text, g.Text, slices.Contains(changed, f.Name)})
	}

	if t := after.Tunnel; t != nil {
		var headers []CrossingRow
		for _, header := range t.Headers() {
			headers = append(headers, CrossingRow{header[0], "", header[1], true})
		}
		const macs = 2 // in front of what the tunnel adds
		shown.Rows = slices.Insert(shown.Rows, macs, headers...)
	}

	return shown, true
}

func (e *evidence) sightings() Sightings {
	s := Sightings{Source: e.service.String()}
	for _, node := range append(slices.Clone(lab.Servers), lab.Gate, lab.Director) {
		s.Ports = append(s.Ports, Sighting{node, len(e.fromService(node))})
	}
	return s
}
