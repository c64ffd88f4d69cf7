package directory

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/drover-lvs/drover/internal/text/input"
)

const (
	clockSkew  = 5 * time.Minute // the default of MIT and of Windows
	maxKeytab  = 1 << 20         // bytes
	maxReplays = 50_000
	webService = "HTTP"
)

var errNotKerberos = errors.New("the browser sent no Kerberos ticket; NTLM is not supported")

// Accept checks the token of an "Authorization: Negotiate" header (RFC 4559), and looks its user up. It returns ErrDown
// if the ticket is good but no server answers. Any other error says what is wrong with the ticket.
func (d *Directory) Accept(ctx context.Context, token string, from netip.Addr) (User, error) {
	s := d.settings.Load()
	if s == nil || s.realm == "" {
		return User{}, errors.New("logins by Kerberos are off")
	}

	keys, err := s.readKeytab() // each time, because ktadd replaces the keys
	if err != nil {
		return User{}, err
	}

	request, err := verifyToken(token, keys, from)
	if err != nil {
		return User{}, err
	}

	// The client writes the authenticator's realm itself, and the library does not compare it. So use the ticket's.
	ticket := request.Ticket.DecryptedEncPart
	name := ticket.CName.PrincipalNameString()
	switch service := request.Ticket.SName.NameString; {
	case len(service) != 2 || service[0] != webService:
		return User{}, fmt.Errorf("the ticket is for %s: expected %s/HOST", strings.Join(service, "/"), webService)
	case ticket.CRealm != s.realm:
		return User{}, fmt.Errorf("the ticket is of %s@%s: expected the realm %s", name, ticket.CRealm, s.realm)
	case len(ticket.CName.NameString) != 1:
		return User{}, fmt.Errorf("the ticket is of %s: expected a user without an instance", name)
	}

	if err := d.replays.add(request.EncryptedAuthenticator.Cipher, time.Now()); err != nil {
		return User{}, err
	}

	u, err := d.Find(ctx, name)

	// LDAP finds ann for ANN, but to MIT's KDC these are two people.
	exact := slices.ContainsFunc(u.names, func(n string) bool {
		return n == name || s.activeDirectory && strings.EqualFold(n, name)
	})
	if err == nil && !exact {
		err = fmt.Errorf("the directory has no single user with the exact name %s", name)
	}
	if err != nil {
		return User{}, err
	}

	return u, nil
}

// verifyToken decrypts a ticket, and checks its times, addresses and authenticator. It leaves the PAC alone: the
// library can't read the PAC of MIT 1.20, and groups come from LDAP.
func verifyToken(token string, keys *keytab.Keytab, from netip.Addr) (_ *messages.APReq, err error) {
	defer func() {
		if recover() != nil { // the library trusts lengths
			err = errors.New("the ticket is malformed")
		}
	}()

	raw, err := base64.StdEncoding.DecodeString(token)
	if err != nil {
		return nil, errNotKerberos
	}

	if outer := new(spnego.SPNEGOToken); outer.Unmarshal(raw) == nil { // some clients send the inner token alone
		raw = outer.NegTokenInit.MechTokenBytes
	}

	var inner spnego.KRB5Token
	if inner.Unmarshal(raw) != nil || !inner.IsAPReq() {
		return nil, errNotKerberos
	}

	request := &inner.APReq
	t := &inner.APReq.Ticket
	if _, _, err := keys.GetEncryptionKey(t.SName, t.Realm, t.EncPart.KVNO, t.EncPart.EType); err != nil {
		return nil, fmt.Errorf("the keytab has no key for %s@%s with version %d and encryption type %d",
			t.SName.PrincipalNameString(), t.Realm, t.EncPart.KVNO, t.EncPart.EType)
	}

	if ok, err := request.Verify(keys, clockSkew, types.HostAddressFromNetIP(from.AsSlice()), nil); err != nil {
		return nil, fmt.Errorf("the ticket is not valid: %w", err)
	} else if !ok {
		return nil, errors.New("the ticket is not valid")
	}

	return request, nil
}

func (s *settings) readKeytab() (keys *keytab.Keytab, err error) {
	data, err := input.ReadFile(s.keytab, maxKeytab)
	if err != nil {
		return nil, fmt.Errorf("keytab: %w", err)
	}

	damaged := fmt.Errorf("%s is no keytab, or is damaged", s.keytab) // the library's errors quote the keys
	defer func() {
		if recover() != nil {
			keys = nil
			err = damaged
		}
	}()

	keys = keytab.New()
	if keys.Unmarshal([]byte(data)) != nil {
		return nil, damaged
	}

	return keys, nil
}

// principals lists the keytab's web services with the versions of their keys.
func (s *settings) principals() (string, error) {
	keys, err := s.readKeytab()
	if err != nil {
		return "", err
	}

	var all []string
	var spelled string // our realm, as the keytab has it
	for _, e := range keys.Entries {
		if p := e.Principal; len(p.Components) == 2 && p.Components[0] == webService {
			all = append(all, fmt.Sprintf("%s/%s@%s (version %d)", webService, p.Components[1], p.Realm, e.KVNO))
			if spelled != s.realm && strings.EqualFold(p.Realm, s.realm) {
				spelled = p.Realm
			}
		}
	}

	if len(all) == 0 {
		return "", fmt.Errorf("%s has no key for %s/HOST", s.keytab, webService)
	}
	if spelled != "" && spelled != s.realm {
		return "", fmt.Errorf("realm %s: expected %s, as in the keytab: case matters", s.realm, spelled)
	}

	slices.Sort(all)
	return strings.Join(slices.Compact(all), ", "), nil
}

// replays remembers authenticators for as long as they are valid. The library's cache lets two parallel copies pass,
// and forgets authenticators from a fast clock too early.
type replays struct {
	mu    sync.Mutex // protects what follows
	seen  map[[sha256.Size]byte]time.Time
	swept time.Time
}

func (r *replays) add(authenticator []byte, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.seen == nil {
		r.seen = map[[sha256.Size]byte]time.Time{}
	}

	if now.Sub(r.swept) > time.Minute {
		maps.DeleteFunc(r.seen, func(_ [sha256.Size]byte, at time.Time) bool { return now.Sub(at) > 2*clockSkew })
		r.swept = now
	}

	key := sha256.Sum256(authenticator)
	if _, used := r.seen[key]; used {
		return errors.New("the request is a replay")
	}

	if len(r.seen) >= maxReplays {
		return fmt.Errorf("over %d logins by ticket in %v", maxReplays, 2*clockSkew)
	}

	r.seen[key] = now
	return nil
}
