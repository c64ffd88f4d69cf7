package agentx

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// DefaultSocket is where net-snmp's master agent listens.
const DefaultSocket = "/var/agentx/master"

const defaultPort = "705"

// ParseSocket returns the arguments for net.Dial of a socket in net-snmp's notation (snmpd(8), "Listening addresses"):
// PATH, unix:PATH, or [tcp:|tcp6:|udp:|udp6:][HOST][:PORT].
func ParseSocket(text string) (network, address string, err error) {
	kind, rest, _ := strings.Cut(text, ":")
	network = strings.Replace(strings.Replace(strings.ToLower(kind), "ipv6", "6", 1), "v6", "6", 1)
	switch {
	case strings.HasPrefix(text, "/"):
		return "unix", text, nil
	case network == "unix" && rest != "":
		return network, rest, nil
	case network == "tcp", network == "udp": // net-snmp listens on IPv4 alone
		network += "4"
	case network != "tcp6" && network != "udp6":
		network = "tcp4"
		rest = text
	}

	host, port, err := net.SplitHostPort(rest)
	if err != nil {
		host = strings.Trim(rest, "[]")
		port = defaultPort
		if _, err := strconv.Atoi(rest); err == nil {
			host = ""
			port = rest
		}
	}

	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || text == "" || !isHost(host) {
		return "", "", fmt.Errorf("%q: expected a path from /, or tcp:HOST:PORT", text)
	}

	return network, net.JoinHostPort(cmp.Or(host, "localhost"), port), nil
}

func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || !strings.ContainsAny(text, "/:")
}
