package lab

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
)

// Errors returned by Up and Open.
var (
	// ErrConfig is wrapped by every error about an invalid Config.
	ErrConfig = errors.New("wrong lab configuration")
	// ErrUp says that a lab of that name is up already.
	ErrUp = errors.New("already up")
	// ErrNotUp says that there is no lab of that name.
	ErrNotUp = errors.New("not up")
)

// Mode is the forwarding method that a lab is built for.
type Mode string

// The forwarding methods that a lab can be built for.
const (
	DR  Mode = "dr"  // direct routing: the servers hold the VIP and answer the client themselves
	NAT Mode = "nat" // masquerading: replies go back through the director
	TUN Mode = "tun" // tunnelling: as DR, and the servers may be in another IP network
	// FNAT is FULLNAT: the director translates both addresses, so the servers need no change.
	FNAT Mode = "fnat"
)

// Translates reports whether replies go back through the director, so that the servers don't hold the VIP.
func (m Mode) Translates() bool { return m == NAT || m == FNAT }

// Layout is how the nodes are wired.
type Layout string

// The ways in which a lab's client, router, director and real servers can be wired.
const (
	// Router: client, router, one segment with the director and the servers (DR, TUN and FNAT).
	Router Layout = "router"
	// Gateway: client, router, director, and the servers on a second network behind it (NAT).
	Gateway Layout = "gateway"
	// OneArm: client, director and servers on one segment (DR, NAT and FNAT).
	OneArm Layout = "one-arm"
	// TwoInterface: clients reach the director on one interface, the servers are on the other, and
	// reply by the router's leg in their network (DR).
	TwoInterface Layout = "two-interface"
	// Remote: client, director and servers each have their own network, joined by the router. The director reaches the
	// servers only by IP routing (TUN and FNAT).
	Remote Layout = "remote"
)

// Layouts returns the layouts that the mode supports, the default first.
func (m Mode) Layouts() []Layout { return slices.Clone(layouts[m]) }

// layouts lists the layouts of each mode, the default first.
var layouts = map[Mode][]Layout{
	DR:   {Router, OneArm, TwoInterface},
	NAT:  {Gateway, OneArm},
	TUN:  {Remote, Router},
	FNAT: {Remote, Router, OneArm},
}

// TunnelPort is the UDP port on which the servers of a TUN lab receive GUE packets. It is the port that IANA has
// assigned to GUE.
const TunnelPort = 6080

// Family selects the IP versions of the nodes' addresses.
type Family string

// The IP versions that a lab's nodes can have addresses of.
const (
	Both Family = "both"
	V4   Family = "v4"
	V6   Family = "v6"
)

// Server selects the web server that runs on a lab's real servers.
type Server string

// The web servers that can run on a lab's real servers.
const (
	Builtin Server = "drover" // Serve: HTTP on 80 and 8080, UDP echo on 53
	Nginx   Server = "nginx"  // the installed nginx: HTTP on 80 and 8080
	Apache  Server = "apache" // only in a LAMP lab
)

// Link MTUs, in bytes: the minimum for IPv6 (RFC 8200, Section 5) and for IPv4 (RFC 791, Section 3.1), the Ethernet
// default, and the largest jumbo frame that a lab supports.
const (
	minMTU6    = 1280
	minMTU4    = 68
	defaultMTU = 1500
	maxMTU     = 9000
)

// Config describes a lab. The zero value of each field stands for its default.
type Config struct {
	Name   string `json:"name"`   // "lab"; the first part of the names of its namespaces
	Mode   Mode   `json:"mode"`   // DR
	Layout Layout `json:"layout"` // Router for DR, Gateway for NAT, Remote for TUN and FNAT
	Family Family `json:"family"` // Both
	MTU    int    `json:"mtu"`    // bytes, 1500
	Server Server `json:"server"` // Builtin
	// Tuned prepares the links for XDP in native mode (see tune), where a test or a benchmark is about that. Without,
	// they are as Linux makes them.
	Tuned bool `json:"tuned,omitempty"`
	// Directors is how many there are: 1, or 2 that share the VIPs by VRRP.
	Directors int `json:"directors"`
	// Active makes up to MaxActive directors, for package fleet to configure and start. No director holds the VIPs.
	Active bool `json:"active,omitempty"`
	// Keepalived is the path of a keepalived.conf that `drover director` keeps on each director; empty: there is none.
	// Two directors also read the lines that begin with "@director1" or "@director2".
	Keepalived string `json:"keepalived,omitempty"`
	// OwnVRRP says that Keepalived has the virtual routers of two directors. Without, the lab makes them.
	OwnVRRP bool `json:"own_vrrp,omitempty"`
	// Services makes each director run a keepalived.conf that the lab writes: a service on port 80 of each VIP, with
	// all real servers and their health checks.
	Services bool `json:"services,omitempty"`
	// Console gives each director a console that the host can reach, each server an agent, and the client some traffic.
	Console bool `json:"console,omitempty"`
	// LAMP makes the nodes Debian machines, for package lamp to set up.
	LAMP *LAMP `json:"lamp,omitempty"`
	// Program is the path of the program that `lab serve` is given to and that the nodes find by the
	// names drover and ipvsadm; by default the running one. A test that is not drover itself hands
	// the arguments to ServeCommand in its TestMain.
	Program string `json:"program"`
}

// namePattern keeps a lab's name usable as a file name, a namespace name and an unquoted shell argument.
const namePattern = `^[a-z0-9][a-z0-9-]{0,31}$`

// CheckName returns an error that wraps ErrConfig if name is not a valid lab name.
func CheckName(name string) error {
	if ok, err := regexp.MatchString(namePattern, name); err != nil || !ok {
		return fmt.Errorf("%w: name %q: expected up to 32 lower-case letters, digits and hyphens", ErrConfig, name)
	}
	return nil
}

// complete fills in the defaults and checks the rest. Its errors wrap ErrConfig.
func (c Config) complete() (Config, error) {
	setDefault(&c.Name, "lab")
	if c.LAMP != nil {
		return c.completeLAMP()
	}

	setDefault(&c.Mode, DR)
	setDefault(&c.Family, Both)
	setDefault(&c.MTU, defaultMTU)
	setDefault(&c.Server, Builtin)
	setDefault(&c.Directors, 1)

	if err := CheckName(c.Name); err != nil {
		return c, err
	}

	fitting, ok := layouts[c.Mode]
	if !ok {
		return c, fmt.Errorf("%w: mode %q: expected dr, nat, tun or fnat", ErrConfig, c.Mode)
	}

	setDefault(&c.Layout, fitting[0])
	if !slices.Contains(fitting, c.Layout) {
		return c, fmt.Errorf("%w: layout %q: mode %s has %s", ErrConfig, c.Layout, c.Mode, join(fitting))
	}
	if !slices.Contains([]Family{Both, V4, V6}, c.Family) {
		return c, fmt.Errorf("%w: family %q: expected v4, v6 or both", ErrConfig, c.Family)
	}

	least := minMTU6
	if c.Family == V4 {
		least = minMTU4
	}
	if c.MTU < least || c.MTU > maxMTU {
		return c, fmt.Errorf("%w: MTU %d: expected %d to %d", ErrConfig, c.MTU, least, maxMTU)
	}
	if c.Server != Builtin && c.Server != Nginx {
		return c, fmt.Errorf("%w: server %q: expected drover or nginx", ErrConfig, c.Server)
	}

	unfitForActive := c.Mode == NAT || c.Layout == OneArm || c.Directors < 1 || c.Directors > MaxActive
	if c.Active && unfitForActive {
		return c, fmt.Errorf("%w: active directors: expected 1 to %d, a router, and dr, tun or fnat",
			ErrConfig, MaxActive)
	}

	if !c.Active && (c.Directors < 1 || c.Directors > len(Directors)) {
		return c, fmt.Errorf("%w: %d directors: expected 1 or %d", ErrConfig, c.Directors, len(Directors))
	}
	if c.Services && c.Keepalived != "" {
		return c, fmt.Errorf("%w: expected the lab's services or a keepalived.conf, not both", ErrConfig)
	}

	return c, nil
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// join formats a list as "a, b and c".
func join[T ~string](words []T) string {
	var text string
	for i, w := range words {
		switch {
		case i == 0:
		case i == len(words)-1:
			text += " and "
		default:
			text += ", "
		}

		text += string(w)
	}

	return text
}
