package plan

import (
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/english"
)

// countMovedClients counts the persistent clients that would lose their server because persistence is turned off or its
// granularity changes. It leaves out clients already counted for a removed server.
func (c *Change) countMovedClients(old *status.VirtualStatus, live Live) error {
	wasPersistent := c.oldModel["persistence"] != nil
	if !wasPersistent {
		return nil
	}

	staysPersistent := c.newModel["persistence"] != nil
	if staysPersistent && c.oldModel["granularity"] == c.newModel["granularity"] {
		return nil
	}

	clients := 0
	for _, service := range old.Service {
		state, err := liveService(service, live)
		if err != nil {
			return err
		}

		for _, d := range state.Destinations {
			clients += int(d.PersistConns)
		}
	}

	clients -= c.Persistent // already counted for removed servers
	if clients > 0 {
		c.Persistent += clients
		c.addDetail("persistence%s", lossText(0, clients))
	}

	return nil
}

func lossText(connections, clients int) string {
	var words []string
	if connections > 0 {
		words = append(words, english.Count(connections, "connection")+" would end")
	}
	if clients > 0 {
		words = append(words, english.Count(clients, "persistent client")+" would move")
	}
	if len(words) == 0 {
		return ""
	}

	return ": " + strings.Join(words, ", ")
}

// countServerLoss adds a real server's connections and persistent clients, in all services of its pool, to the change's
// losses. It also returns them.
func (c *Change) countServerLoss(v *status.VirtualStatus, s *status.ServerStatus, live Live) (connections, clients int, err error) {
	for _, service := range v.Service {
		state, err := liveService(service, live)
		if err != nil {
			return 0, 0, err
		}

		for _, d := range state.Destinations {
			// With DR and TUN, the data path has the service's port in place of the server's.
			matchesWithoutPort := !d.Forwarding.Translates() && d.Addr.Addr() == s.Address.Addr()
			if d.Addr == s.Address || matchesWithoutPort {
				connections += int(d.ActiveConns)
				clients += int(d.PersistConns)
			}
		}
	}

	c.Connections += connections
	c.Persistent += clients
	return connections, clients, nil
}

func (c *Change) countServiceLoss(service string, live Live) error {
	state, err := liveService(service, live)
	if err != nil {
		return err
	}

	connections, clients := 0, 0
	for _, d := range state.Destinations {
		connections += int(d.ActiveConns)
		clients += int(d.PersistConns)
	}

	c.Connections += connections
	c.Persistent += clients

	if text := lossText(connections, clients); text != "" {
		c.addDetail("%s%s", service, text)
	}

	return nil
}

// liveService reads a service and its connection counts through the function live. It takes the
// service's name as a status snapshot spells it, such as "tcp/192.0.2.1:80". A missing service is
// returned as empty.
func liveService(service string, live Live) (lvs.ServiceState, error) {
	key, err := lvs.ParseServiceKey(service)
	if err != nil {
		return lvs.ServiceState{}, err
	}

	state, err := live(key)
	if errors.Is(err, lvs.ErrNoService) || errors.Is(err, lvs.ErrServiceNotDefined) {
		return lvs.ServiceState{}, nil
	}

	return state, err
}
