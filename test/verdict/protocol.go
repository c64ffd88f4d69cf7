package verdict

import "slices"

// A Protocol is what a site's clients and servers speak.
type Protocol string

// The protocols.
const (
	HTTP      Protocol = "http"
	HTTPS     Protocol = "https"
	WebSocket Protocol = "websocket" // its servers also answer plain HTTP
	MariaDB   Protocol = "mariadb"
	DNS       Protocol = "dns" // over UDP
)

type protocols = []Protocol

// Sets of protocols, for the blocks and habits that don't fit all.
var (
	anyProtocol = protocols{HTTP, HTTPS, WebSocket, MariaDB, DNS}
	overTCP     = protocols{HTTP, HTTPS, WebSocket, MariaDB}
	overHTTP    = protocols{HTTP, HTTPS, WebSocket}
	pages       = protocols{HTTP, HTTPS}
)

// drawProtocol seldom draws MariaDB, whose servers are real and cost the most.
func drawProtocol(d dice) Protocol {
	return pick(d, slices.Concat(
		slices.Repeat(protocols{HTTP}, 8),
		slices.Repeat(protocols{HTTPS}, 7),
		slices.Repeat(protocols{WebSocket}, 4),
		slices.Repeat(protocols{DNS}, 4),
		slices.Repeat(protocols{MariaDB}, 2),
	)...)
}

// plainPort is HTTP's. The servers of an HTTPS site listen there too.
const plainPort = 80

func (s Site) port() uint16 {
	return map[Protocol]uint16{HTTP: plainPort, WebSocket: plainPort, HTTPS: 443, MariaDB: 3306, DNS: 53}[s.Protocol]
}

// transport returns "tcp" or "udp".
func (s Site) transport() string {
	if s.speaks(overTCP) {
		return "tcp"
	}
	return "udp"
}

func (s Site) speaks(some protocols) bool { return slices.Contains(some, s.Protocol) }

// The names that clients ask for, and the database's account.
const (
	zone     = "example.com"
	siteName = "www." + zone
	login    = "app"
	password = "example"
)
