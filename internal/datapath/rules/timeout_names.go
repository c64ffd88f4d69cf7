package rules

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/units"
)

// A timeoutName maps the name of a timeout, as used in flags and listings, to its connection state.
type timeoutName struct {
	name  string // "established", "finwait", ..., "udp"
	state lvs.State
	udp   bool
}

// timeoutNames lists the timeouts of all TCP states in order, and then UDP's.
var timeoutNames = func() []timeoutName {
	var all []timeoutName
	for state := range lvs.State(lvs.TCPStates) {
		name := strings.ToLower(strings.ReplaceAll(lvs.StateName(lvs.TCP, state), "_", ""))
		all = append(all, timeoutName{name: name, state: state})
	}
	return append(all, timeoutName{name: "udp", udp: true})
}()

// of returns a pointer to the field of t that holds the timeout with this name.
func (n timeoutName) of(t *lvs.ServiceTimeouts) *time.Duration {
	if n.udp {
		return &t.UDP
	}
	return &t.TCP[n.state]
}

// appliesTo reports whether the timeout is relevant to a service's protocol. A firewall-mark service has all timeouts,
// and an SCTP service none.
func (n timeoutName) appliesTo(k lvs.ServiceKey) bool {
	protocolMatches := n.udp && k.Protocol == lvs.UDP || !n.udp && k.Protocol == lvs.TCP
	return k.Mark != 0 || protocolMatches
}

// setTimeout parses value and stores it in the timeout of t with the given name.
func setTimeout(t *lvs.ServiceTimeouts, k lvs.ServiceKey, name, value string) error {
	for _, n := range timeoutNames {
		if n.name != name {
			continue
		}
		if k.Protocol == lvs.SCTP {
			return fmt.Errorf("%s has no timeout --%s: those of SCTP are fixed, as in ip_vs", k.Text(), name)
		}
		if !n.appliesTo(k) {
			return fmt.Errorf("%s has no timeout --%s", k.Text(), name)
		}

		d, err := units.ParseDuration(value)
		if err != nil || d < time.Second || d%time.Second != 0 || d > datapath.MaxTimeout {
			return fmt.Errorf("--%s %s: expected whole seconds, 1s to %s, such as 90s or 1h",
				name, value, datapath.MaxTimeout)
		}

		*n.of(t) = d
		return nil
	}

	return fmt.Errorf("no timeout --%s: see drover timeouts set --help", name)
}

// unsetTimeouts clears the named timeouts in t, or all of them if names is empty.
func unsetTimeouts(t *lvs.ServiceTimeouts, names []string) error {
	if len(names) == 0 {
		*t = lvs.ServiceTimeouts{}
	}

	for _, name := range names {
		known := false
		for _, n := range timeoutNames {
			if n.name == strings.TrimPrefix(name, "--") {
				*n.of(t) = 0
				known = true
			}
		}

		if !known {
			return control.Invalid("name", "no timeout %q", name)
		}
	}

	return nil
}

// TimeoutFlags are the flags of "drover timeouts set", one for each state.
type TimeoutFlags map[string]*string

// AddTo registers the flags.
func (f TimeoutFlags) AddTo(flags *pflag.FlagSet) {
	for _, n := range timeoutNames {
		meaning := "of UDP"
		if !n.udp {
			meaning = "in state " + lvs.StateName(lvs.TCP, n.state)
		}
		f[n.name] = flags.String(n.name, "", meaning+", such as 90s or 1h")
	}
}

// Request builds the request that sets a service's timeouts from the flags.
func (f TimeoutFlags) Request(k lvs.ServiceKey) (NewTimeouts, error) {
	request := NewTimeouts{ServiceName{k.Text()}, map[string]int{}}
	var own lvs.ServiceTimeouts
	for _, n := range timeoutNames {
		if value := *f[n.name]; value != "" {
			if err := setTimeout(&own, k, n.name, value); err != nil {
				return request, control.Invalid(n.name, "%v", err)
			}
			request.Seconds[n.name] = int(*n.of(&own) / time.Second)
		}
	}

	if len(request.Seconds) == 0 {
		return request, control.Invalid("seconds", "expected at least one timeout, such as --established 1h")
	}

	return request, nil
}

// FormatTimeouts formats timeouts as flags: "--established 3600s --finwait 30s".
func FormatTimeouts(all []Timeout) string {
	var words []string
	for _, t := range all {
		words = append(words, fmt.Sprintf("--%s %ds", t.Name, t.Seconds))
	}
	return strings.Join(words, " ")
}
