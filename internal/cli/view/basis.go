package view

import (
	"strings"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// basisNotes returns the lines below a good verdict: what it rests on, and how to get a better proof. There are at most
// three, with any number of services.
func basisNotes(v *status.Verdict) (notes []string) {
	c := v.RestsOn
	all := c.Request + c.Packets + c.Nothing + c.Standby

	switch all {
	case 0: // a proxy, or a director that does not count
		if note := v.Clients.Note(false); note != "" {
			notes = append(notes, note)
		}
	case c.Standby:
		notes = append(notes, status.ClientsStandby.Note(false))
	case c.Nothing:
		notes = append(notes, status.ClientsNone.Note(false))
	case c.Packets:
		notes = append(notes, "Only packets were seen, and they don't prove that a client gets an answer.")
	case c.Request:
		notes = append(notes, "A real request has succeeded lately for every service.")
	default:
		notes = append(notes, basisCountsText(c))
		if c.Packets > 0 {
			notes = append(notes, "Packets alone don't prove that a client gets an answer.")
		}
	}

	if c.Unchecked > 0 {
		notes = append(notes, `For proof, add a client_check; "drover doctor" suggests one where it can.`)
	}

	return notes
}

// basisCountsText returns a line such as "Services: 2 passed a real request, 1 saw no client."
func basisCountsText(c status.BasisCounts) string {
	var parts []string
	add := func(n int, text string) {
		if n > 0 {
			parts = append(parts, human.Number(uint64(n))+" "+text)
		}
	}

	add(c.Request, "passed a real request")
	add(c.Packets, "got only packets")
	add(c.Nothing, "saw no client")
	add(c.Standby, "on standby")

	return "Services: " + strings.Join(parts, ", ") + "."
}

// basisWords has the words for each basis, the weakest first.
var basisWords = []struct {
	basis status.Basis
	text  string
	style ui.Style
}{
	{status.BasisNothing, "No client was seen", ui.Plain},
	{status.BasisPackets, "Only packets were seen", ui.Plain},
	{status.BasisRequest, "A real request has succeeded", ui.Green},
	{status.BasisStandby, "On standby: this director does not forward it", ui.Faint},
}

// showBases prints what is known of the clients of a virtual server. It names its services only if they differ.
func showBases(out *ui.Screen, bases status.Bases, services []string) {
	if len(bases) == 0 { // the director is of an earlier version, or has not looked yet
		return
	}

	byBasis := map[status.Basis][]string{}
	for _, service := range services {
		basis := bases.Of(service)
		byBasis[basis] = append(byBasis[basis], service)
	}

	for _, words := range basisWords {
		these := byBasis[words.basis]
		if len(these) == 0 {
			continue
		}

		text := words.text
		if len(these) < len(services) {
			text += " (" + strings.Join(these, ", ") + ")"
		}

		out.Put(ui.Cell{Text: text + ".", Style: words.style}, 2, 4)
		out.EndLine()
	}
}
