package ipvsadm

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Rules returns the ipvsadm arguments that recreate a service and its servers, one command per line. They are numeric,
// and include what ipvsadm-save omits (-x, -y, all scheduler flags). The servers come oldest first, so that the
// schedulers get the same list again.
func Rules(svc *lvs.ServiceState) []string {
	var text bytes.Buffer
	s := session{out: bufio.NewWriter(&text)}
	f := format{layout: rulesLayout, numeric: true}
	s.printAddService(f, svc, flagNames(svc.Flags))

	for _, dst := range slices.Backward(svc.Destinations) {
		s.print("%s", s.serverRule(f, svc, &dst))
		if dst.Upper != 0 {
			s.print(" -x %d", dst.Upper)
		}
		if dst.Lower != 0 {
			s.print(" -y %d", dst.Lower)
		}

		s.print("\n")
	}

	s.out.Flush() //nolint:errcheck // into memory
	return strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")
}

// flagNames returns the scheduler flags under their generic names, flag-1 to flag-3, which any scheduler accepts.
func flagNames(flags lvs.ServiceFlags) string {
	var names []string
	for _, f := range schedulerFlags {
		if f.scheduler == "" && flags&f.bit != 0 {
			names = append(names, f.name)
		}
	}

	return strings.Join(names, ",")
}

// TimeoutsRule returns the arguments that set the timeouts.
func TimeoutsRule(t lvs.Timeouts) string {
	return fmt.Sprintf("--set %d %d %d", seconds(t.TCP), seconds(t.TCPFin), seconds(t.UDP))
}

// A Rule is one parsed ipvsadm command that adds a service, a server or a local address, or sets the timeouts.
type Rule struct{ request request }

// ParseRule reads the arguments of -A, -a, -P or --set. Addresses and ports must be numbers.
func ParseRule(words []string) (Rule, error) {
	r, err := parse("ipvsadm", words, noHosts{}, noPorts{})
	if err != nil {
		text, _, _ := strings.Cut(err.Error(), "\n")
		return Rule{}, errors.New(text)
	}

	switch r.command {
	case addService, addServer, addLocal, setTimeouts:
		return Rule{r}, nil
	}

	return Rule{}, errors.New("expected -A, -a or --set")
}

// AddsService reports whether the rule is -A.
func (r Rule) AddsService() bool { return r.request.command == addService }

// AddsServer reports whether the rule is -a.
func (r Rule) AddsServer() bool { return r.request.command == addServer }

// Apply carries out the rule on t.
func (r Rule) Apply(t Store) error { return change(t, &r.request) }

// noHosts is a Hosts that resolves nothing.
type noHosts struct{}

func (noHosts) Addr(string) (netip.Addr, bool) { return netip.Addr{}, false }
func (noHosts) Name(netip.Addr) (string, bool) { return "", false }

// noPorts is a Ports that resolves nothing.
type noPorts struct{}

func (noPorts) Port(string, lvs.Protocol) (uint16, bool) { return 0, false }
func (noPorts) Name(uint16, lvs.Protocol) (string, bool) { return "", false }
