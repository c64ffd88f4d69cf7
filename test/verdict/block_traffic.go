package verdict

import (
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// An Application says how a server's program treats its connections. The zero value serves them.
type Application struct {
	Does    Behaviour
	Percent int           // of the connections; the others are served
	Delay   time.Duration // for Delays and AcceptsSlowly
	Backlog int           // for AcceptsSlowly
	Buffer  int           // bytes, for Truncates
	Status  int           // for Redirects
}

// A Behaviour is what an application does in place of serving at once.
type Behaviour string

// The behaviours.
const (
	Stops        Behaviour = "stops listening"
	BindsOwn     Behaviour = "listens only on the server's own address"
	ClosesAtOnce Behaviour = "closes at once"
	Closes       Behaviour = "closes after the request"
	Resets       Behaviour = "resets after the request"
	Hangs        Behaviour = "never reads"
	Stalls       Behaviour = "never answers"
	Answers500   Behaviour = "answers 500"
	Delays       Behaviour = "answers late"

	AcceptsSlowly Behaviour = "accepts slowly"
	Truncates     Behaviour = "breaks off its answer"
	Redirects     Behaviour = "redirects to itself"

	WrongName      Behaviour = "has a certificate for another name"
	Expired        Behaviour = "has an expired certificate"
	UnknownIssuer  Behaviour = "has a certificate of an unknown issuer"
	SpeaksPlain    Behaviour = "speaks plain HTTP on the TLS port"
	CutsOff        Behaviour = "cuts off each WebSocket after its first message"
	RefusesUpgrade Behaviour = "refuses the upgrade to WebSocket"
	RefusesHosts   Behaviour = "allows only hosts of the site's own networks"
	IsFull         Behaviour = "has too many connections"
	ServerFailure  Behaviour = "answers SERVFAIL"
	RefusesQueries Behaviour = "answers REFUSED"
	WrongSource    Behaviour = "replies from the server's own address"
)

// behaviours returns the general faults that the site's application can have.
func (s Site) behaviours() []Behaviour {
	switch s.Protocol {
	case MariaDB:
		return []Behaviour{Stops, Hangs}
	case DNS:
		return []Behaviour{Stops, BindsOwn, ServerFailure, RefusesQueries, Delays}
	}

	return []Behaviour{Stops, BindsOwn, ClosesAtOnce, Closes, Resets, Hangs, Stalls, Answers500, Answers500, Delays}
}

func drawApplication(d dice, s Site) Change {
	a := Application{Does: pick(d, s.behaviours()...), Percent: 100}

	c := Change{Machines: d.servers(s), Fact: BadApplication, Text: string(a.Does)}
	switch a.Does {
	case Stops:
		c.Fact = NoListener
	case BindsOwn:
		c.Fact = OwnAddressOnly
	case Delays:
		a.Delay = time.Duration(d.between(3, 25)) * 100 * time.Millisecond
		c.Text += fmt.Sprint(", by ", a.Delay)
	default:
		if s.Protocol != MariaDB { // its process hangs as a whole
			a.Percent = pick(d, 100, 100, 100, 60)
		}

		c.Text += fmt.Sprintf(", %d%% of connections", a.Percent)
	}

	c.Application = a
	return c
}

// Noise is traffic for the VIP that comes from no real client.
type Noise struct {
	Kind NoiseKind
	Rate int // a second
}

// A NoiseKind is a kind of scan or flood.
type NoiseKind string

// The kinds of noise.
const (
	SYNFlood    NoiseKind = "SYNs from forged addresses"
	SYNScan     NoiseKind = "SYNs to the service, and a reset for each answer"
	PortScan    NoiseKind = "SYNs to all ports"
	ConnectScan NoiseKind = "connections that close without data"
	IdleScan    NoiseKind = "connections that wait for a banner"
)

func drawNoise(d dice, _ Site) Change {
	flood := Noise{SYNFlood, pick(d, 10, 50, 200, 500)}
	n := pick(d, flood, flood, flood,
		Noise{SYNScan, d.between(2, 50)}, Noise{PortScan, d.between(20, 200)},
		Noise{ConnectScan, d.between(2, 30)}, Noise{IdleScan, d.between(1, 10)})
	return Change{Machines: []string{lab.Client}, Noise: n, Text: fmt.Sprintf("%s, %d/s", n.Kind, n.Rate)}
}
