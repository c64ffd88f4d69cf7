package directorytest

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"
)

const (
	realm  = "EXAMPLE.TEST"
	cipher = etypeID.AES128_CTS_HMAC_SHA1_96
)

// A KDC issues tickets of the realm EXAMPLE.TEST. It has no socket, because a console never contacts the KDC.
type KDC struct {
	Keytab string // a file with all keys

	t    testing.TB
	keys *keytab.Keytab
}

// NewKDC creates a random key for each service.
func NewKDC(t testing.TB, services ...string) *KDC {
	keys := keytab.New()
	for _, service := range services {
		must(t, keys.AddEntry(service, realm, rand.Text(), time.Now(), 1, cipher))
	}

	data, err := keys.Marshal()
	must(t, err)
	return &KDC{write(t, data), t, keys}
}

// Settings returns the kerberos block of logins.conf.
func (k *KDC) Settings() string {
	return fmt.Sprintf("kerberos {\nrealm %s\nkeytab %q\n}\n", realm, k.Keytab)
}

// A Ticket lasts an hour.
type Ticket struct {
	User    string
	Realm   string // the user's, if it is not the KDC's; the authenticator names the KDC's all the same
	Service string // empty: HTTP/lvs1
	Age     time.Duration
	Bare    bool // sent without SPNEGO around it
}

// Token returns what a browser with this ticket sends after "Authorization: Negotiate".
func (k *KDC) Token(t Ticket) string {
	name := func(s string) types.PrincipalName { return types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, s) }
	start := time.Now().UTC().Add(-t.Age)
	ticket, key, err := messages.NewTicket(name(t.User), cmp.Or(t.Realm, realm), name(cmp.Or(t.Service, "HTTP/lvs1")), realm,
		types.NewKrbFlags(), k.keys, cipher, 1, start, start, start.Add(time.Hour), start.Add(time.Hour))
	must(k.t, err)

	first, err := spnego.NewNegTokenInitKRB5(&client.Client{Credentials: credentials.New(t.User, realm)}, ticket, key)
	must(k.t, err)

	token := first.MechTokenBytes
	if !t.Bare {
		token, err = (&spnego.SPNEGOToken{Init: true, NegTokenInit: first}).Marshal()
		must(k.t, err)
	}

	return base64.StdEncoding.EncodeToString(token)
}
