package active

import "github.com/drover-lvs/drover/internal/lvs"

var (
	errFullNAT       = &NeedsBPFError{"FULLNAT needs", "use NAT and a MASQUERADE rule"}
	errSynProxy      = &NeedsBPFError{"syn_proxy needs", "use the SYNPROXY of nftables"}
	errProxyProtocol = &NeedsBPFError{"proxy_protocol needs", "use drover proxy"}
	errECMP          = &NeedsBPFError{"a VIP announced by BGP needs", "use VRRP"}
)

// CheckForKernel returns a *NeedsBPFError if ip_vs can't hold a service with these servers.
func CheckForKernel(s lvs.Service, servers ...lvs.Destination) error {
	for _, d := range servers {
		if d.Forwarding == lvs.FullNAT {
			return errFullNAT
		}
	}

	switch {
	case s.Local.Len() > 0:
		return errFullNAT
	case s.Flags&lvs.SynProxy != 0:
		return errSynProxy
	case s.Flags&lvs.ECMP != 0:
		return errECMP
	}

	return refuseIf(s.Flags&lvs.ProxyProtocol != 0, errProxyProtocol)
}

func (t kernelTable) AddService(s lvs.Service) error {
	if err := CheckForKernel(s); err != nil {
		return err
	}
	return t.Table.AddService(s)
}

func (t kernelTable) EditService(s lvs.Service) error {
	if err := CheckForKernel(s); err != nil {
		return err
	}
	return t.Table.EditService(s)
}

func (t kernelTable) AddDestination(k lvs.ServiceKey, d lvs.Destination) error {
	if err := CheckForKernel(lvs.Service{}, d); err != nil {
		return err
	}
	return t.Table.AddDestination(k, d)
}

func (t kernelTable) EditDestination(k lvs.ServiceKey, d lvs.Destination) error {
	if err := CheckForKernel(lvs.Service{}, d); err != nil {
		return err
	}
	return t.Table.EditDestination(k, d)
}
