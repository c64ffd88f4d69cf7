package rules

import "testing"

func TestMappedSource(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ source, service, want string }{
		{"::ffff:203.0.113.7", "", "203.0.113.7/32"},
		{"::ffff:203.0.113.7", "tcp/192.0.2.100:80", "203.0.113.7/32"},
		{"::ffff:203.0.113.7", "2001:db8::100", "::ffff:203.0.113.7/128"},
		{"::ffff:0:0/96", "", "::ffff:0.0.0.0/96"},
	} {
		r, err := AccessSpec{Action: "deny", Source: c.source, Service: c.service}.Rule()
		if err != nil || r.Source.String() != c.want {
			t.Errorf("%s to %q: got %v, %v; want %s", c.source, c.service, r.Source, err, c.want)
		}
	}
}
