package system

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/tier"
)

type fields = map[string]any

// request calls a route of the director.
func (c *cluster) request(pattern string, in, out any) error {
	var cookie uint64
	if err := c.Do(lab.Director, func() (err error) { cookie, err = namespace.Cookie(); return err }); err != nil {
		return err
	}
	socket := filepath.Join(runFolder, fmt.Sprintf("director_%d.sock", cookie))
	return control.NewClient(socket, api.ErrNotRunning).Call(c.t.Context(), pattern, in, out)
}

func (c *cluster) call(pattern string, in, out any) {
	c.t.Helper()
	if err := c.request(pattern, in, out); err != nil {
		c.t.Fatalf("%s: %v", pattern, err)
	}
}

// refuses wants "STATUS CODE FIELD".
func (c *cluster) refuses(pattern, in, want string) {
	c.t.Helper()

	err := c.request(pattern, json.RawMessage(in), nil)
	got := fmt.Sprint(err)
	if e, ok := errors.AsType[*control.Error](err); ok {
		got = strings.TrimSpace(fmt.Sprint(e.Status, " ", e.Code, " ", e.Field))
	}

	check(c.t, pattern+" "+in, want, got)
}

func TestSlowDataPathRoutes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c, _ := directed(t, lab.Config{}, steadyPool)
	c.serves("11=1 12=1")

	for range 6 {
		s, err := c.open(t.Context(), lab.V4)
		if err != nil {
			t.Fatal(err)
		}
		defer s.conn.Close()
	}

	c.servicesByRoutes()
	c.connectionsByRoutes()
	c.badValuesByRoutes()
	c.drainByRoutes()
}

func (c *cluster) servicesByRoutes() {
	c.ipvsadm("-A -f 7 -s mh -b mh-port -p 60 -M 255.255.255.0")
	c.ipvsadm("-a -f 7 -r 192.0.2.13 -i --tun-type gue --tun-port 6080 --tun-remcsum -w 5 -x 9 -y 3")
	typed := c.run(lab.Director, "drover save")
	var all []rules.Service
	c.call("GET /v1/services", nil, &all)
	check(c.t, "active, in all, of a server", "6 6 3", fmt.Sprint(all[0].Active, all[0].Total.Connections, all[0].Servers[0].Active))

	service := all[1]
	name := rules.ServerName{ServiceName: service.ServiceName, Server: service.Servers[0].Server}
	c.call("DELETE /v1/server", name, nil)
	c.call("DELETE /v1/service", service.ServiceName, nil)
	c.refuses("GET /v1/services", `{"service": "mark/7"}`, "404 not_found service")
	for range 2 { // add, then edit
		c.call("PUT /v1/service", service.ServiceSpec, nil)
		c.call("PUT /v1/server", rules.ServerSpec{ServerName: name, ServerSettings: service.Servers[0].ServerSettings}, nil)
	}
	c.call("POST /v1/drain", api.DrainRequest{ServerName: name, Last: true}, nil)
	c.call("DELETE /v1/drain", name, nil)
	check(c.t, "made again from the list, drained and brought back", typed, c.run(lab.Director, "drover save"))
}

func (c *cluster) connectionsByRoutes() {
	for filter, want := range map[rules.ConnectionFilter]int{
		{}: 6,
		{Server: "192.0.2.11:80", State: "established"}:                 3,
		{Client: "198.51.100.0/24"}:                                     0,
		{State: "TIME_WAIT"}:                                            0,
		{ServiceFilter: rules.ServiceFilter{Service: "mark/7"}}:         0,
		{ServiceFilter: rules.ServiceFilter{Service: "192.0.2.100:80"}}: 6,
	} {
		filter.Limit = 2
		seen := map[netip.AddrPort]bool{}
		for q := (rules.ConnectionQuery{ConnectionFilter: filter}); ; {
			var page rules.ConnectionPage
			c.call("GET /v1/connections", q, &page)

			for i, conn := range page.Connections {
				if seen[conn.Client] || i == filter.Limit {
					c.t.Fatalf("%+v: the page repeats a connection or is too long: %v", q, page)
				}
				seen[conn.Client] = true
			}

			q.After = page.Next
			if q.After == 0 {
				break
			}
		}

		check(c.t, fmt.Sprintf("connections of %+v", filter), want, len(seen))
	}

	var counts rules.ConnectionCounts
	c.call("GET /v1/connections/counts", nil, &counts)

	check(c.t, "counts", rules.ConnectionCounts{
		Total: 6, States: map[string]int{"ESTABLISHED": 6},
		Clients: []rules.AddressCount{{Address: c.Topology.Addr(lab.Client, lab.V4).String(), Connections: 6}},
		Servers: []rules.AddressCount{{Address: "192.0.2.11:80", Connections: 3}, {Address: "192.0.2.12:80", Connections: 3}},
	}, counts)
}

func (c *cluster) badValuesByRoutes() {
	const web, rs1 = `{"service": "192.0.2.100:80", `, `{"service": "192.0.2.100:80", "server": "192.0.2.11:80"`
	before := c.run(lab.Director, "drover save")

	for _, row := range [][3]string{
		{"PUT /v1/service", web + `"scheduler": "best"}`, "400 invalid scheduler"},
		{"PUT /v1/service", web + `"scheduler": "lc", "netmask": "24"}`, "400 invalid netmask"},
		{"PUT /v1/server", web + `"server": "0.0.0.0:80", "forwarding": "Route", "weight": 1}`, "400 invalid server"},
		{"PUT /v1/server", rs1 + `, "forwarding": "Tunnel", "tunnel": "gue", "weight": 1}`, "400 invalid tunnel_port"},
		{"DELETE /v1/server", web + `"server": "192.0.2.19:80"}`, "404 not_found server"},
		{"PUT /v1/weight", rs1 + `, "weight": -1}`, "400 invalid weight"},
		{"PUT /v1/weight", rs1 + `, "weight": 3, "if_weight": 2}`, "409 conflict"},
		{"POST /v1/drain", `{"service": "mark/7", "server": "192.0.2.13"}`, "409 last_server last"},
		{"POST /v1/drain/reset", rs1 + `}`, "409 conflict"},
		{"DELETE /v1/drain", `{"service": "mark/8", "server": "192.0.2.13"}`, "404 not_found service"},
		{"GET /v1/connections", `{"limit": 1001}`, "400 invalid limit"},
		{"GET /v1/connections/counts", `{"client": "x"}`, "400 invalid client"},
		{"POST /v1/marks", `{"rules": [{"mark": 1}, {"mark": 2, "ports": "9-1"}]}`, "400 invalid rules[1].ports"},
		{"POST /v1/marks", `{"rules": [{"protocol": "tcp"}]}`, "400 invalid rules[0].mark"},
		{"POST /v1/acl", `{"rules": [{"action": "deny", "source": "::/0", "interface": "none0"}]}`, "422 refused rules"},
		{"DELETE /v1/acl", `{}`, "400 invalid source"},
		{"PUT /v1/acl/limit", `{"rate": 1000001}`, "400 invalid rate"},
		{"PUT /v1/tune", `{"name": "drop_entry", "value": 4}`, "400 invalid value"},
		{"PUT /v1/timeouts", web + `"seconds": {"close": 5, "finwait": 0}}`, "400 invalid seconds.finwait"},
		{"PUT /v1/vip", `{"vip": "", "state": "standby"}`, "400 invalid vip"},
		{"POST /v1/restore", `{"text": "ip address add 192.0.2.99/32 dev eth0"}`, "400 invalid text"},
	} {
		c.refuses(row[0], row[1], row[2])
	}

	check(c.t, "after refusals", before, c.run(lab.Director, "drover save"))
}

func (c *cluster) drainByRoutes() {
	rs1 := fields{"service": "192.0.2.100:80", "server": "192.0.2.11:80"}
	var state drain.State
	c.call("POST /v1/drain", rs1, &state)
	check(c.t, "drain", drain.State{Draining: true, Left: 3, LastWeight: 1}, state)
	c.run(lab.Director, "drover server weight 192.0.2.12 2") // the director writes the whole pool again
	check(c.t, "drained", "11=0 12=2", c.serving(lab.V4))
	c.call("POST /v1/drain/reset", rs1, nil)

	eventually(c.t, limit, func() string {
		c.call("GET /v1/drain", rs1, &state)
		if state.Left > 0 {
			return fmt.Sprint(state.Left, " left")
		}
		return ""
	})

	c.call("DELETE /v1/drain", rs1, &state)
	check(c.t, "back", drain.State{Weight: 1, LastWeight: 1}, state)
}
