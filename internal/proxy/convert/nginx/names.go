package nginx

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A hostName is one glob of a server_name.
type hostName struct {
	*directive
	glob   string
	regexp bool
}

// The kinds of names, in the order in which nginx tries them.
const (
	exactName = iota
	leadingStar
	trailingStar
	expression
)

// ranks returns the name's place in the searches of nginx and of Drover. Among equal ranks, the file's order decides.
func (n hostName) ranks() (nginx, drover []int) {
	switch suffix := strings.TrimPrefix(n.glob, "*."); {
	case strings.ContainsAny(suffix, `*?[\`):
		nginx = []int{trailingStar, -len(n.glob)}
		drover = []int{trailingStar}
	case suffix != n.glob:
		nginx = []int{leadingStar, -len(n.glob)}
		drover = nginx
	default:
		nginx, drover = []int{exactName}, []int{exactName}
	}

	if n.regexp {
		nginx = []int{expression}
	}

	return nginx, drover
}

func (n hostName) overlaps(other hostName) bool {
	_, both := convert.And([]model.Condition{{On: model.Host, Patterns: []string{n.glob}}}, model.Condition{
		On:       model.Host,
		Patterns: []string{other.glob},
	})
	return both
}

// nameGroups defines the variables of a server_name's groups. A map gets them from the host.
func (sv *server) nameGroups(expression string) {
	p, err := readPattern(expression, true)
	for i := 1; err == nil && i < min(len(p.groups), 10); i++ {
		for _, name := range []string{strconv.Itoa(i), strings.ToLower(p.groups[i])} {
			earlier := sv.given.vars[name]
			sv.given.vars[name] = sv.given.add("group", model.Map{
				Of:      "{host}",
				Cases:   p.cases(model.Template(fmt.Sprintf("{%d}", i)), ""),
				Default: earlier,
			}, nil)
		}
	}
}

// closeUsurpers closes each server that in Drover would take hosts from another, and with them bypass its guards.
func closeUsurpers(servers []*server) {
	for i, sv := range servers {
		for _, n := range sv.names {
			nginx, drover := n.ranks()
			if nginx[0] < trailingStar {
				continue
			}

			for j, rival := range servers {
				if i == j || !sv.sharesAddress(rival) {
					continue
				}

				for _, other := range rival.names {
					otherNginx, otherDrover := other.ranks()
					if cmp.Or(slices.Compare(nginx, otherNginx), i-j) > 0 &&
						cmp.Or(slices.Compare(drover, otherDrover), i-j) < 0 &&
						n.overlaps(other) {
						n.Close("Drover would try this name before %s in line %d", other.glob, other.Line.Line)
						sv.usurps = true
					}
				}
			}
		}
	}
}

func (sv *server) sharesAddress(other *server) bool {
	return slices.ContainsFunc(sv.listens, func(a *listen) bool {
		return slices.ContainsFunc(other.listens, func(b *listen) bool { return a.Address == b.Address })
	})
}

// closeFallbacks closes each server that would get the requests of another, whose listen or name was refused.
func closeFallbacks(servers []*server) {
	for _, sv := range servers {
		for _, lost := range sv.written {
			if lost.Outcome != convert.Refused && !sv.unnamed {
				continue
			}

			for _, fallback := range servers {
				if fallback != sv && slices.ContainsFunc(fallback.listens, lost.fallsTo) {
					fallback.block.Close("it would get requests of the server in %s:%d; correct that one, and import again",
						sv.block.File, sv.block.Line.Line)
					fallback.usurps = true
				}
			}
		}
	}
}

// fallsTo reports whether the other listener may accept connections to l's address, which is empty if it is unknown.
func (l *listen) fallsTo(other *listen) bool {
	_, port, _ := net.SplitHostPort(l.Address)
	return l.Address == "" || slices.Contains([]string{l.Address, ":" + port, "0.0.0.0:" + port}, other.Address)
}
