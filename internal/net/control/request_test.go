package control

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

type order struct {
	Server netip.Addr `json:"server"`
	Ports  []uint16   `json:"port,omitempty"`
	Force  *bool      `json:"force,omitempty"`
	Reason string     `json:"reason,omitempty"`
}

func TestRequests(t *testing.T) {
	t.Parallel()

	var routes []Route
	for _, method := range []string{"GET", "POST", "DELETE"} {
		routes = append(routes, Typed(Op{Pattern: method + " /x", Role: Reader, Limit: 100}, func(_ context.Context, o order) (order, error) { return o, nil }))
	}

	query, err := writeQuery(order{netip.MustParseAddr("192.0.2.1"), []uint16{1, 2}, new(false), `a&"b"`})
	if err != nil {
		t.Fatal(err)
	}

	for _, row := range []struct{ method, query, body, want string }{
		{"GET", query + "&other=1", "", `{"server":"192.0.2.1","port":[1,2],"force":false,"reason":"a\u0026\"b\""}`},
		{"GET", "", "", "invalid, server: server is missing: expected an IP address"},
		{"GET", "server=192.0.2.1&force=yes", "", "invalid, force: force: expected true or false"},
		{"GET", "server=192.0.2.1&port=70000", "", "invalid, port: port: expected a whole number from 0 to 65535"},
		{"DELETE", "server=192.0.2.1&prot=1", "", `invalid, prot: unknown field "prot": expected server, port, force, reason`},
		{"POST", "", `{"Server": "192.0.2.1"}`, `{"server":"192.0.2.1"}`},
		{"POST", "", `{"server": null}`, "invalid, server: server is missing: expected an IP address"},
		{"POST", "", `{"server": "rs1"}`, "invalid, server: server: expected an IP address"},
		{"POST", "", `{"reason": 1}`, "invalid, reason: reason: expected a string"},
		{"POST", "", `[`, "invalid, : expected a JSON object in the request's body"},
		{"POST", "", strings.Repeat(" ", 101), "too_large, : the request is too large: expected at most 100 bytes"},
	} {
		w := httptest.NewRecorder()
		Handler(routes, nil).ServeHTTP(w, httptest.NewRequest(row.method, "/x?"+row.query, strings.NewReader(row.body)))

		got := strings.TrimSpace(w.Body.String())
		if e := new(Error); w.Code != 200 && json.Unmarshal(w.Body.Bytes(), e) == nil {
			got = e.Code + ", " + e.Field + ": " + e.Message
		}
		if got != row.want {
			t.Errorf("%s %s %s:\n got %s\nwant %s", row.method, row.query, row.body, got, row.want)
		}
	}
}
