package ipvsadm

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/lvs"
)

// tunnelTypeNames holds ipvsadm's name for each lvs.TunnelType.
var tunnelTypeNames = [...]string{lvs.IPIP: "ipip", lvs.GUE: "gue", lvs.GRE: "gre"}

// A checksumName is a tunnel's checksum setting, as a command-line switch and as a listing shows it.
type checksumName struct{ option, word string }

func checksumOf(flags lvs.TunnelFlags) checksumName {
	switch {
	case flags&lvs.TunnelRemoteChecksum != 0:
		return checksumName{"--tun-remcsum", "r+c"}
	case flags&lvs.TunnelChecksum != 0:
		return checksumName{"--tun-csum", "+c"}
	}

	return checksumName{"--tun-nocsum", "-c"}
}

// tunnelInfo returns the column of --tun-info: "ipip", "gue:6080:-c", "gre:+c", or "n/a".
func tunnelInfo(dst *lvs.Destination) string {
	if dst.Forwarding != lvs.Tunnel {
		return "n/a"
	}

	switch dst.TunnelType {
	case lvs.IPIP:
		return "ipip"
	case lvs.GUE:
		return fmt.Sprintf("gue:%d:%s", dst.TunnelPort, checksumOf(dst.TunnelFlags).word)
	case lvs.GRE:
		return "gre:" + checksumOf(dst.TunnelFlags).word
	}

	return "n/a"
}

// tunnelRule returns a server's tunnel options as a saved rule has them, each preceded by a space.
func tunnelRule(dst *lvs.Destination) string {
	if dst.Forwarding != lvs.Tunnel {
		return ""
	}

	switch dst.TunnelType {
	case lvs.IPIP:
		return " --tun-type ipip"
	case lvs.GUE:
		return fmt.Sprintf(" --tun-type gue --tun-port %d %s", dst.TunnelPort, checksumOf(dst.TunnelFlags).option)
	case lvs.GRE:
		return " --tun-type gre " + checksumOf(dst.TunnelFlags).option
	}

	return ""
}
