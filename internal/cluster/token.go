package cluster

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/cluster/signed"
)

const (
	tokenVersion   = "d1"
	maxTokenLife   = 30 * day
	maxInvitations = 1000
)

// readable is Crockford's base32, which has no i, l, o or u.
var readable = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

func newMachineID() string {
	var id [5]byte
	_, _ = rand.Read(id[:]) // it never fails
	return "m-" + readable.EncodeToString(id[:])
}

// A Token lets one machine join, through the director that made it.
type Token struct {
	pin    [sha256.Size]byte // of the CA's key and that director's key
	secret [16]byte
}

// An Invitation is the roster's record of a token.
type Invitation struct {
	Hash    string    `json:"hash"` // of the token's secret
	Roles   []Role    `json:"roles"`
	By      string    `json:"by"` // the ID of the director that made it
	Expires time.Time `json:"expires"`
	UsedBy  string    `json:"used_by,omitempty"` // the ID of the machine that joined with it

	Unknown map[string]json.RawMessage `json:"-"` // fields that a newer Drover wrote
}

// MarshalJSON includes the unknown fields.
func (i Invitation) MarshalJSON() ([]byte, error) {
	type plain Invitation
	return marshalWith(plain(i), i.Unknown)
}

// UnmarshalJSON keeps the unknown fields.
func (i *Invitation) UnmarshalJSON(data []byte) error {
	type plain Invitation
	return unmarshalWith(data, (*plain)(i), &i.Unknown)
}

func pinOf(authority, director ed25519.PublicKey) [sha256.Size]byte {
	return sha256.Sum256(slices.Concat(authority, director))
}

// Invite returns a token for one machine with these roles. It expires after ttl.
func (s *Session) Invite(ctx context.Context, roles []Role, ttl time.Duration) (Token, error) {
	if err := checkRoles(roles); err != nil {
		return Token{}, err
	}

	if ttl <= 0 || ttl > maxTokenLife {
		return Token{}, fmt.Errorf("a token can't last %v: expected more than 0, and at most 30 days", ttl)
	}

	t := Token{pin: pinOf(keyOf(s.authority()), s.self.public())}
	_, _ = rand.Read(t.secret[:]) // it never fails

	_, err := s.ChangeRoster(ctx, func(r *Roster) error {
		// A record stays for a day longer, so that a late user is told why.
		r.Invitations = slices.DeleteFunc(r.Invitations, func(i Invitation) bool { return time.Since(i.Expires) > day })
		if len(r.Invitations) >= maxInvitations {
			return fmt.Errorf("the cluster has %d tokens: wait until some have expired", maxInvitations)
		}

		r.Invitations = append(r.Invitations, Invitation{
			Hash:    signed.Hash(t.secret[:]),
			Roles:   roles,
			By:      s.self.ID,
			Expires: time.Now().Add(ttl).UTC(),
		})

		return nil
	})
	if err != nil {
		return Token{}, err
	}

	return t, nil
}

// String returns the token's 82 characters, which are secret.
func (t Token) String() string {
	return tokenVersion + "." + readable.EncodeToString(t.pin[:]) + "." + readable.EncodeToString(t.secret[:])
}

// ParseToken reverses String. It skips the blanks, line breaks and invisible characters that a mail or a chat adds. Its
// error does not quote the text.
func ParseToken(text string) (Token, error) {
	text = strings.ToLower(strings.Join(strings.FieldsFunc(text, func(c rune) bool {
		return unicode.In(c, unicode.White_Space, unicode.Cf)
	}), ""))

	var t Token
	if parts := strings.Split(text, "."); len(parts) == 3 {
		pin, _ := readable.DecodeString(parts[1]) // the comparison below finds all faults
		secret, _ := readable.DecodeString(parts[2])
		copy(t.pin[:], pin)
		copy(t.secret[:], secret)
	}

	if t.String() != text {
		return Token{}, errors.New("the token is damaged: expected 82 characters, the first of which are d1")
	}

	return t, nil
}

// TLS returns settings for a connection to the director that made the token. With any other machine, the handshake
// fails with ErrForeignToken. It ignores dates, so that Admit can report a wrong clock.
func (t Token) TLS() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the pin takes the place of a chain
		VerifyConnection: func(state tls.ConnectionState) error {
			if chain := state.PeerCertificates; len(chain) != 2 || !t.pins(keyOf(chain[1]), keyOf(chain[0])) {
				return ErrForeignToken
			}
			return nil
		},
	}
}

func (t Token) pins(authority, director ed25519.PublicKey) bool {
	return len(authority) == ed25519.PublicKeySize && pinOf(authority, director) == t.pin
}
