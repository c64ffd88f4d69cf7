package api

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/links"
)

// TestWhereOperationsRun: a change is made once, by the director if it can.
func TestWhereOperationsRun(t *testing.T) {
	where := changing(control.Op{Pattern: "POST /v1/where"}, func(ctx context.Context, _ control.None) (string, error) {
		if control.CallerOf(ctx).Name != "" {
			return "director", nil
		}
		return "command", nil
	}, func(control.None) string { return "" })

	failing := func(f func() error) []control.Route {
		return []control.Route{ping.route(), changing(where.Op, noOutput(func(control.None) error { return f() }), where.describe).route()}
	}
	for _, row := range []struct {
		name   string
		routes []control.Route
		want   string
	}{
		{"a director", []control.Route{ping.route(), where.route()}, "director"},
		{"the first release", nil, "command"},
		{"a director without the route", []control.Route{ping.route()}, "command"},
		{"a director older than the data path", failing(func() error { return &Error{Status: 409, Code: CodeOtherVersion, Message: "old"} }), "command"},
		{"a refusal", failing(func() error { return lvs.ErrNoService }), "No such service"},
		{"a director that dies meanwhile", failing(func() error { panic(http.ErrAbortHandler) }), "the director has stopped answering"},
	} {
		t.Run(row.name, func(t *testing.T) {
			l, err := net.Listen("unix", "") // Linux picks a free abstract address
			if err != nil {
				t.Fatal(err)
			}

			go control.Serve(t.Context(), l, control.Gate{Routes: row.routes}.Handler()) //nolint:errcheck // ends with the test
			got, err := where.Call(t.Context(), &DataPath{Director: NewClient(l.Addr().String()), Warn: func(s string) { t.Error(s) }}, control.None{})
			if err != nil {
				got, _, _ = strings.Cut(err.Error(), ":")
			}
			if got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

func TestReadingWithoutDataPath(t *testing.T) {
	links.PrivateRun(t)
	routes := (&Server{}).dataPathRoutes()
	root := control.WithCaller(t.Context(), control.Caller{Name: "root", Role: control.Root})
	const query = "?service=mark/1&server=192.0.2.1&protocol=tcp&source=192.0.2.1:1&destination=192.0.2.2:2"
	for _, route := range routes {
		path, reads := strings.CutPrefix(route.Pattern, "GET ")
		if !reads {
			continue
		}

		w := httptest.NewRecorder()
		control.Gate{Routes: routes}.Handler().ServeHTTP(w, httptest.NewRequestWithContext(root, http.MethodGet, path+query, nil))
		if w.Code != http.StatusOK && (w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), CodeNotLoaded)) {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}
