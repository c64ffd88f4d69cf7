package ipvsadm

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The switches of FULLNAT come from Alibaba's LVS and from DPVS. The scanner accepts each only where it has a meaning,
// so that all other command lines get the messages of ipvsadm 1.31.
var (
	fullNATSwitch = switchSpec{long: "fullnat", short: 'b', apply: forwarding(lvs.FullNAT)}
	proxySwitches = []switchSpec{
		{long: "synproxy", short: 'j', takes: needsArgument, apply: flagSwitch(optSynProxy, "enable", lvs.SynProxy)},
		{long: "proxy-protocol", takes: needsArgument, apply: flagSwitch(optProxyProtocol, "v2", lvs.ProxyProtocol)},
	}
	localSwitches = []switchSpec{
		{long: "laddr", short: 'z', takes: needsArgument, apply: (*parser).localAddress},
		{long: "ifname", short: 'F', takes: needsArgument, apply: plain(optInterface)}, // the host's routes choose it
	}
	fullNATSwitches = map[command][]switchSpec{
		noCommand: {
			{long: "add-laddr", short: 'P', command: addLocal},
			{long: "del-laddr", short: 'Q', command: deleteLocal},
			{long: "get-laddr", short: 'G', command: listLocal},
		},
		addService:  proxySwitches,
		editService: proxySwitches,
		addServer:   {fullNATSwitch},
		editServer:  {fullNATSwitch},
		addLocal:    localSwitches,
		deleteLocal: localSwitches,
	}
)

// findFullNAT returns the switch of FULLNAT with this long name or letter, or nil. With a word after it, -b is
// --sched-flags.
func (s *scanner) findFullNAT(long string, short byte) *switchSpec {
	wordFollows := s.next < len(s.words) && !strings.HasPrefix(s.words[s.next], "-")
	if short == 'b' && (len(s.bundle) > 1 || wordFollows) {
		return nil
	}
	if (short == 'P' || short == 'Q') && s.next == len(s.words) { // alone, it is more likely a typo
		return nil
	}

	for _, spec := range fullNATSwitches[s.command] {
		if spec.long == long || short != 0 && spec.short == short {
			return &spec
		}
	}

	return nil
}

// flagSwitch returns the handler for an option whose argument is the word on, which sets flag, or "disable".
func flagSwitch(o option, on string, flag lvs.ServiceFlags) func(*parser, argument) error {
	return func(p *parser, arg argument) error {
		if arg.text == on {
			p.service.Flags |= flag
		} else if arg.text != "disable" {
			return refuse("%s switch must be %s or disable", o, on)
		}
		return p.options.add(o)
	}
}

func (p *parser) localAddress(arg argument) (err error) {
	if p.local, err = lvs.ParseLocalAddress(strings.Trim(arg.text, "[]")); err != nil {
		return refuse("illegal %v", err)
	}
	return p.options.add(optLocal)
}

// editKeepingLocal edits a service, and keeps what -E has no option for: its local addresses, and lvs.ECMP.
func editKeepingLocal(t Store, svc lvs.Service) error {
	if old, err := t.StagedService(svc.ServiceKey); err == nil { // otherwise EditService reports the error
		svc.Local = old.Local
		svc.Flags = svc.Flags | old.Flags&lvs.ECMP
	}
	return t.EditService(svc)
}

// changeLocal carries out -P or -Q.
func changeLocal(t Store, r *request) error {
	svc, err := t.StagedService(r.service.ServiceKey)
	switch has := svc.Local.Contains(r.local); {
	case err != nil:
		return err
	case r.command == deleteLocal && !has:
		return lvs.ErrNoLocal
	case r.command == deleteLocal:
		svc.Local = svc.Local.Without(r.local)
	case has:
		return lvs.ErrLocalExists
	case svc.Local.Len() == lvs.MaxLocalAddresses:
		return fmt.Errorf("A service can have %d local addresses", lvs.MaxLocalAddresses) //nolint:staticcheck // like ipvsadm's texts
	default:
		svc.Local = svc.Local.With(r.local)
	}

	return t.EditService(svc)
}

// listLocal prints the output of -G in DPVS's columns. The data path does not count conflicts for each address.
func (s *session) listLocal(r *request) error {
	services, err := s.table.Services()
	if r.options.has(optService) {
		services = make([]lvs.ServiceState, 1)
		services[0], err = s.table.Service(r.service.ServiceKey)
	}
	if err != nil {
		return err
	}

	inUse, err := s.table.CountLocal()
	if err != nil {
		return err
	}

	const row = "%-20s %-8v %-20s %-10s %v\n"
	s.print(row, "VIP:VPORT", "TOTAL", "SNAT_IP", "CONFLICTS", "CONNS")

	for _, svc := range mergeSort(services, compareServices) {
		name := svc.Addr.String()
		if svc.Mark != 0 {
			name = svc.Text()
		}

		s.print("%-20s %d\n", name, svc.Local.Len())
		for _, a := range svc.Local.All() {
			s.print(row, "", "", a, "-", inUse[lvs.LocalUse{Service: svc.ServiceKey, Addr: a}])
		}
	}

	return nil
}

// proxyWords returns the first text if flags have SynProxy, and the second if they have ProxyProtocol.
func proxyWords(flags lvs.ServiceFlags, synProxy, proxyProtocol string) (text string) {
	if flags&lvs.SynProxy != 0 {
		text = synProxy
	}
	if flags&lvs.ProxyProtocol != 0 {
		text += proxyProtocol
	}

	return text
}
