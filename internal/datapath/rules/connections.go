package rules

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	defaultPage = 100
	maxPage     = 1000
	// slotsPerPage limits how many table entries are read for one page.
	slotsPerPage = 1 << 20
)

// A ConnectionFilter selects connections. An empty field matches everything.
type ConnectionFilter struct {
	ServiceFilter
	Client string `json:"client,omitempty" jsonschema:"example=203.0.113.0/24"` // ADDRESS, ADDRESS:PORT or a network
	Server string `json:"server,omitempty" jsonschema:"example=192.0.2.11"`     // ADDRESS, ADDRESS:PORT or a network
	State  string `json:"state,omitempty" jsonschema:"example=ESTABLISHED"`     // a TCP or SCTP state, UDP, or TEMPLATE for persistent clients
	Limit  int    `json:"limit,omitempty" jsonschema:"minimum=1,maximum=1000"`  // the longest list in the answer; default: 100
}

// stateTemplate is the state shown for persistence templates. They are listed only if the filter asks for that state.
const stateTemplate = "TEMPLATE"

func stateOf(c *lvs.Connection) string {
	if c.Template {
		return stateTemplate
	}
	return lvs.StateName(c.Protocol, c.State)
}

// A matcher is a parsed ConnectionFilter.
type matcher struct {
	service        *lvs.ServiceKey
	client, server func(netip.AddrPort) bool
	state          string
	limit          int
}

func (f ConnectionFilter) matcher() (m matcher, err error) {
	m = matcher{state: strings.ToUpper(f.State), limit: cmp.Or(f.Limit, defaultPage)}
	if m.limit < 1 || m.limit > maxPage {
		return m, control.Invalid("limit", "limit %d: expected 1 to %d", f.Limit, maxPage)
	}

	states := []string{"UDP", stateTemplate}
	for s := range lvs.State(lvs.TCPStates) {
		states = append(states, lvs.StateName(lvs.TCP, s))
	}

	for _, s := range lvs.SCTPStates {
		if name := lvs.StateName(lvs.SCTP, s); !slices.Contains(states, name) {
			states = append(states, name)
		}
	}

	if m.state != "" && !slices.Contains(states, m.state) {
		return m, control.Invalid("state", "state %.40q: expected one of %s", f.State, strings.Join(states, ", "))
	}

	if f.Service != "" {
		k, err := ParseService(f.Service)
		if err != nil {
			return m, err
		}
		m.service = &k
	}

	if m.client, err = matchEndpoint("client", f.Client); err != nil {
		return m, err
	}

	m.server, err = matchEndpoint("server", f.Server)
	return m, err
}

func matchEndpoint(field, text string) (func(netip.AddrPort) bool, error) {
	if one, err := netip.ParseAddrPort(text); err == nil {
		return func(a netip.AddrPort) bool { return a == one }, nil
	}

	network, err := ParsePrefix(text)
	if err != nil {
		return nil, control.Invalid(field, "%s %.60q: expected ADDRESS, ADDRESS:PORT or ADDRESS/BITS", field, text)
	}

	return func(a netip.AddrPort) bool { return !network.IsValid() || network.Contains(a.Addr()) }, nil
}

// scan calls yield for each matching connection in one page of the connection table, which starts
// after the given slot. It returns the slot after which the next page starts, or 0 at the end.
func (m matcher) scan(t active.Table, after uint32, yield func(lvs.Connection) bool) (next uint32, err error) {
	next, err = t.ScanConnections(datapath.Scan{After: after, Slots: slotsPerPage, Service: m.service}, func(c lvs.Connection) bool {
		stateMatches := m.state == "" && !c.Template || m.state == stateOf(&c)
		if stateMatches && m.client(c.Client) && m.server(c.Destination) {
			return yield(c)
		}
		return true
	})

	if m.service != nil {
		err = serviceError(*m.service, err)
	}

	return next, err
}

// A ConnectionQuery asks for a page of connections.
type ConnectionQuery struct {
	ConnectionFilter
	After uint32 `json:"after,omitempty"` // "next" of the page before
}

// A ConnectionPage is a part of the connection table. In a large table a page can be short or empty
// although more follow.
type ConnectionPage struct {
	Connections []Connection `json:"connections"`
	Next        uint32       `json:"next,omitempty"` // "after" of the next page; absent on the last
}

// A Connection is one entry of the connection table.
type Connection struct {
	Protocol   string         `json:"protocol"`
	Client     netip.AddrPort `json:"client"`
	Virtual    netip.AddrPort `json:"virtual"`
	Server     netip.AddrPort `json:"server"`
	State      string         `json:"state"`
	Forwarding string         `json:"forwarding"`
	Expires    int            `json:"expires_seconds"` // unless another packet comes
	Local      netip.AddrPort `json:"local,omitzero"`  // with FullNat, the source that the server sees
}

// Connections returns one page of the connections that match q. A connection that lasts from the first page to the last
// is on exactly one of them.
func Connections(q ConnectionQuery) (ConnectionPage, error) {
	page := ConnectionPage{Connections: []Connection{}}
	m, err := q.matcher()
	if err != nil {
		return page, err
	}

	page.Next, err = read(func(t active.Table) (uint32, error) {
		return m.scan(t, q.After, func(c lvs.Connection) bool {
			page.Connections = append(page.Connections, Connection{
				protocolText(c.Protocol), c.Client, c.Virtual, c.Destination, stateOf(&c), c.Forwarding.String(), int(c.Expires / time.Second), c.Local,
			})
			return len(page.Connections) < m.limit
		})
	})

	return page, err
}
