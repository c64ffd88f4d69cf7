package convert

import (
	"slices"
	"strings"
)

// A difference is one that we know, and accept.
type difference struct {
	name, reason string
	aspects      string // that may differ, with commas; each also stands for those that begin with it
	in           func(tr trial, peer, drover report) bool
}

var known = []difference{}

// excuse returns the name of the known difference that covers an aspect, or "".
func excuse(tr trial, aspect string, peer, drover report) string {
	for _, d := range known {
		covered := slices.ContainsFunc(strings.Split(d.aspects, ", "), func(start string) bool { return strings.HasPrefix(aspect, start) })
		if covered && !*itself && d.in(tr, peer, drover) {
			return d.name
		}
	}
	return ""
}
