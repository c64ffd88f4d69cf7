package directory

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestAccept(t *testing.T) {
	type ticket = directorytest.Ticket
	kdc := directorytest.NewKDC(t, "HTTP/lvs1", "host/lvs1")
	other := directorytest.NewKDC(t, "HTTP/lvs1", "HTTP/lvs2")
	d := open(t, serverWithAnn(t).Settings()+kdc.Settings())
	first := kdc.Token(ticket{User: "ann"})
	for _, row := range []struct{ name, token, refusal string }{
		{"SPNEGO", first, ""},
		{"the inner token alone", kdc.Token(ticket{User: "ann", Bare: true}), ""},
		{"a clock that is 4 minutes ahead", kdc.Token(ticket{User: "ann", Age: -4 * time.Minute}), ""},
		{"a replay", first, "replay"},
		{"expired", kdc.Token(ticket{User: "ann", Age: 66 * time.Minute}), "not valid"},
		{"a trusted realm", kdc.Token(ticket{User: "ann", Realm: "PARTNER.TEST"}), "ann@PARTNER.TEST: expected the realm"},
		{"an instance", kdc.Token(ticket{User: "ann/admin"}), "without an instance"},
		{"another case", kdc.Token(ticket{User: "ANN"}), "exact name ANN"},
		{"another service", kdc.Token(ticket{User: "ann", Service: "host/lvs1"}), "expected HTTP/HOST"},
		{"another host", other.Token(ticket{User: "ann", Service: "HTTP/lvs2"}), "no key for HTTP/lvs2"},
		{"another key", other.Token(ticket{User: "ann"}), "not valid"},
		{"NTLM", "TlRMTVNTUAABAAAAB4IIogAAAAAAAAAAAAAAAAAAAAAKAGFKAAAADw==", "NTLM"},
		{"a token without its request", "YA8GCSqGSIb3EgECAgEAbgA=", "no Kerberos ticket"},
	} {
		got, err := d.Accept(t.Context(), row.token, netip.IPv6Loopback())
		var want User
		if row.refusal == "" {
			want = User{ID: "1", Name: "ann", Role: control.Administrator}
		}

		equal(t, row.name, want, got)
		contains(t, row.name, row.refusal, textOf(err))
	}
}

func TestActiveDirectoryIgnoresATicketsCase(t *testing.T) {
	server := serverWithAnn(t)
	kdc := directorytest.NewKDC(t, "HTTP/lvs1")
	server.Set(annDN, directorytest.Entry{"objectGUID": {"\x01*"}, "sAMAccountName": {"Ann"}, "objectCategory": {"person"}})

	d := open(t, server.Settings("active_directory")+kdc.Settings())
	got, err := d.Accept(t.Context(), kdc.Token(directorytest.Ticket{User: "ANN"}), netip.IPv6Loopback())
	must.NoError(t, err)
	equal(t, "user", User{ID: "012a", Name: "ann", Role: control.Administrator}, got)
}

// TestAFullReplayCacheRefuses: forgetting an authenticator early would let its replay in.
func TestAFullReplayCacheRefuses(t *testing.T) {
	var r replays
	now := time.Now()
	for i := range maxReplays {
		must.NoError(t, r.add(fmt.Append(nil, i), now))
	}

	equal(t, "one more", "over 50000 logins by ticket in 10m0s", textOf(r.add([]byte("x"), now)))
	must.NoError(t, r.add([]byte("x"), now.Add(11*time.Minute)))
}

func TestReplaysOutlastAFastClock(t *testing.T) {
	var r replays
	start := time.Now()
	var accepted []bool
	for _, after := range []time.Duration{0, 0, 9 * time.Minute, 11 * time.Minute} {
		accepted = append(accepted, r.add([]byte("x"), start.Add(after)) == nil)
	}

	if diff := cmp.Diff([]bool{true, false, false, true}, accepted); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func FuzzToken(f *testing.F) {
	f.Add([]byte("NTLMSSP\x00"))
	f.Add([]byte("\x60\x0f\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01\x00\x6e\x00"))
	f.Add([]byte("\x60\x08\x06\x06\x2b\x06\x01\x05\x05\x02"))

	f.Fuzz(func(t *testing.T, token []byte) {
		if _, err := verifyToken(base64.StdEncoding.EncodeToString(token), keytab.New(), netip.IPv6Loopback()); err == nil {
			t.Error("accepted without a key")
		}
	})
}

func TestRealmInAnotherCase(t *testing.T) {
	keys := keytab.New()
	must.NoError(t, keys.AddEntry("HTTP/lvs1.example.com", "EXAMPLE.COM", "secret", time.Now(), 1, 17))
	data, err := keys.Marshal()
	must.NoError(t, err)

	for realm, good := range map[string]bool{"EXAMPLE.COM": true, "USERS.EXAMPLE.COM": true, "example.com": false} {
		if _, err := (&settings{realm: realm, keytab: write(t, string(data))}).principals(); (err == nil) != good {
			t.Errorf("%s: got %v", realm, err)
		}
	}
}
