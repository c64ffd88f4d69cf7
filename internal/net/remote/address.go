// Package remote reaches other machines over SSH, with a key that may run one command there and nothing else (sshd(8),
// "AUTHORIZED_KEYS FILE FORMAT").
package remote

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// An Address says where to log in, and as whom.
type Address struct {
	User string `json:"user"`
	Host string `json:"host"`
	Port uint16 `json:"port"`
}

// word matches a valid user or host name. A name can't begin with a dash, so ssh never mistakes it for an option.
var word = lazy.Compile(`^\w[\w.-]*$`)

// ParseAddress reads [USER@]HOST[:PORT]. The defaults are root and 22. An IPv6 address needs brackets before a port.
func ParseAddress(text string) (Address, error) {
	a := Address{User: "root", Host: text, Port: 22}
	if user, host, ok := strings.Cut(text, "@"); ok {
		a.User = user
		a.Host = host
	}

	if host, port, err := net.SplitHostPort(a.Host); err == nil {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return Address{}, fmt.Errorf("%q: expected a port from 1 to 65535", text)
		}
		a.Host = host
		a.Port = uint16(n)
	} else if strings.HasPrefix(a.Host, "[") && strings.HasSuffix(a.Host, "]") {
		a.Host = a.Host[1 : len(a.Host)-1]
	}

	_, err := netip.ParseAddr(a.Host)
	if (err != nil && !word.MatchString(a.Host)) || !word.MatchString(a.User) {
		return Address{}, fmt.Errorf("%q: expected [USER@]HOST[:PORT]", text)
	}

	return a, nil
}

// HostPort returns HOST:PORT, in the form that net.Dial takes.
func (a Address) HostPort() string { return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port))) }

func (a Address) String() string { return a.User + "@" + a.HostPort() }
