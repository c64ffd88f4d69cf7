package kubernetes

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
)

const (
	port80   = `{"name":"http","port":80}`
	notReady = `"ready":false,"serving":false`
	leaving  = `"ready":false,"serving":true,"terminating":true`
)

func slice(name, ports string, endpoints ...string) string {
	return fmt.Sprintf(`{"metadata":{"name":%q},"ports":[%s],"endpoints":[%s]}`,
		name, ports, strings.Join(endpoints, ","))
}

func pod(n int, conditions string) string {
	return fmt.Sprintf(`{"addresses":["192.0.2.%d"],"conditions":{%s}}`, n, conditions)
}

func listingOf(port string, slices ...string) discovery.Listing {
	s := service{name: "shop/web", port: port, slices: map[string]endpoints{}}
	for _, text := range slices {
		if err := s.put([]byte(text)); err != nil {
			panic(err)
		}
	}

	return s.listing()
}

func TestListing(t *testing.T) {
	good := slice("a", port80, pod(1, ""))
	two := `{"name":"metrics","port":9100},{"name":"http","port":81}`
	for _, row := range []struct {
		name, port string
		slices     []string
		want       string
	}{
		{"conditions", "", []string{slice("a", port80, pod(1, ""), pod(2, notReady), pod(3, leaving), pod(4, `"ready":true,"terminating":true`))}, "192.0.2.1:80 192.0.2.2:80=0 192.0.2.3:80=0 192.0.2.4:80=0"},
		{"the last pods serve while they terminate", "", []string{slice("a", port80, pod(1, leaving), pod(2, notReady), pod(3, notReady+`,"terminating":true`))}, "192.0.2.1:80 192.0.2.2:80=0 192.0.2.3:80=0"},
		{"one name for two numbers", "http", []string{good, slice("b", two, pod(2, ""))}, "192.0.2.1:80 192.0.2.2:81"},
		{"an address in three slices", "", []string{slice("0", port80, pod(1, notReady)), good, slice("b", port80, pod(1, leaving))}, "192.0.2.1:80"},
		{"no ports", "", []string{slice("a", "", pod(1, ""))}, "192.0.2.1:0"},
		{"two ports", "", []string{good, slice("b", two, pod(2, ""))}, `192.0.2.1:80; skipped slice "b": expected the name of one of its ports in the kubernetes block; it has "metrics", "http"`},
		{"no pods", "http", []string{`{"metadata":{"name":"a"},"ports":null,"endpoints":null}`}, ""},
		{"bad addresses", "", []string{slice("a", port80, `{"addresses":["example.com"]}`, `{}`, pod(1, ""))}, `192.0.2.1:80; skipped slice "a": expected an IP address, not "example.com"; skipped slice "a": expected an IP address, not ""`},
		{"a bad slice", "", []string{good, slice("b", `{"port":65616}`, pod(2, ""))}, `192.0.2.1:80; skipped slice "b": expected an EndpointSlice`},
		{"a mistyped Service", "", nil, "error: the Service shop/web has no EndpointSlice, or does not exist"},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := discoverytest.Text(listingOf(row.port, row.slices...)); got != row.want {
				t.Errorf("want %s\n got %s", row.want, got)
			}
		})
	}
}

func TestDualStack(t *testing.T) {
	s := service{otherFamily: "IPv6", slices: map[string]endpoints{}}
	for _, step := range []struct{ family, address, want string }{
		{"IPv6", "2001:db8::1", "[2001:db8::1]:80"},
		{"IPv4", "192.0.2.1", "192.0.2.1:80"},
	} {
		if err := s.put(fmt.Appendf(nil, `{"metadata":{"name":%q},"addressType":%[1]q,"ports":[%s],"endpoints":[{"addresses":[%q]}]}`, step.family, port80, step.address)); err != nil {
			t.Fatal(err)
		}
		if got := discoverytest.Text(s.listing()); got != step.want {
			t.Errorf("with a slice of %s: want %s, got %s", step.family, step.want, got)
		}
	}
}

func TestWatchStaysBounded(t *testing.T) {
	s := &service{slices: map[string]endpoints{}}
	list := strings.Repeat("{},", discovery.MaxRecords/2) + "{}"
	for i, step := range []struct {
		kind, name string
		want       error
	}{{"ADDED", "a", nil}, {"MODIFIED", "a", nil}, {"DELETED", "a", nil}, {"ADDED", "b", nil}, {"ADDED", "c", discovery.ErrTooMany}} {
		object := fmt.Appendf(nil, `{"metadata": {"name": %q}, "endpoints": [%s]}`, step.name, list)
		if err := s.apply(event{Type: step.kind, Object: object}); !errors.Is(err, step.want) {
			t.Errorf("step %d: got %v, want %v", i, err, step.want)
		}
	}
}
