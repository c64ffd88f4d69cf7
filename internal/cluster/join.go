package cluster

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/signed"
)

// Init founds a cluster with this machine as its only member, on disk only: Repair publishes it. Of founder, it takes
// the name, the address and the roles. change may be nil. The founder votes unless change sets Endpoints.
func Init(folder string, founder Machine, change func(*Roster)) error {
	if err := checkRoles(founder.Roles); err != nil {
		return err
	}

	if !founder.Has(Director) {
		return errors.New("a cluster begins on a director: run this there, and join this machine afterwards")
	}

	authority, key, err := newAuthority("")
	if err != nil {
		return err
	}

	self := newIdentity()
	self.Cluster = clusterID(keyOf(authority))
	self.ID = newMachineID()
	r := Roster{Machines: []Machine{{
		ID:            self.ID,
		Name:          founder.Name,
		Address:       founder.Address,
		Roles:         founder.Roles,
		Joined:        time.Now().UTC(),
		SigningKey:    self.public(),
		EncryptionKey: self.decrypter().Recipient().String(),
	}}}

	if change != nil {
		change(&r)
	}

	if err := r.revokeAndCheck(Roster{}); err != nil {
		return err
	}

	r.Machines[0].Voter = len(r.Endpoints) == 0

	payload, err := json.Marshal(r)
	if err != nil {
		return err
	}

	first := signed.Header{
		Serial:     1,
		Succession: signed.Succession{}.Extend(self.SigningKey, self.ID, r.directors(), payload),
	}

	roster, err := self.seal(r, rosterName, first, payload, nil)
	if err != nil {
		return err
	}

	secret, err := self.seal(r, authorityName, signed.Header{Serial: 1}, key.Seed(), []Role{Director})
	if err != nil {
		return err
	}

	certificate, err := issue(authority, key, r.Machines[0])
	if err != nil {
		return err
	}

	return install(folder, self, Welcome{
		Authority:   authority.Raw,
		Certificate: certificate,
		Documents:   [][]byte{roster.Raw, secret.Raw},
	})
}

// A Candidate is a machine that wants to join. Its keys are in memory until Save.
type Candidate struct{ self identity }

// NewCandidate makes the keys of a new member.
func NewCandidate() *Candidate { return &Candidate{newIdentity()} }

// A JoinRequest goes to the director over a connection with the settings of Token.TLS. It holds the token's secret.
type JoinRequest struct {
	Token         string            `json:"token"`
	Name          string            `json:"name"`
	Address       netip.AddrPort    `json:"address"`
	Replace       string            `json:"replace,omitempty"` // the ID of the member whose place it takes
	SigningKey    ed25519.PublicKey `json:"signing_key"`
	EncryptionKey string            `json:"encryption_key"`
	Time          time.Time         `json:"time"`
	Rotates       bool              `json:"rotates"` // it knows that a CA can be replaced
}

// A Welcome is the director's answer to a JoinRequest.
type Welcome struct {
	ID          string   `json:"id"`
	Authority   []byte   `json:"authority"`
	Certificate []byte   `json:"certificate"`
	Documents   [][]byte `json:"documents"` // all of them, the roster first, so that the store can't offer older ones
	Revoked     []string `json:"revoked,omitempty"`
}

// Request returns what the candidate sends to the director.
func (c *Candidate) Request(t Token, name string, address netip.AddrPort, replace string) JoinRequest {
	return JoinRequest{t.String(), name, address, replace, c.self.public(), c.self.decrypter().Recipient().String(), time.Now(), true}
}

// Save makes the candidate a member, by writing its folder. w must have come over a connection with t's settings.
func (c *Candidate) Save(folder string, t Token, w Welcome) error {
	errWelcome := errors.New("the director's answer does not match the token and this machine")
	authority, err := x509.ParseCertificate(w.Authority)
	if err != nil || len(w.Documents) == 0 {
		return errWelcome
	}

	v, err := signed.Parse(w.Documents[0])
	if err != nil {
		return errors.Join(errWelcome, err)
	}

	var r Roster
	if json.Unmarshal(v.Payload, &r) != nil || v.Name != rosterName {
		return errWelcome
	}

	_, pinned := r.first(func(m Machine) bool { return m.Has(Director) && t.pins(keyOf(authority), m.SigningKey) })
	if m, _ := r.byID(w.ID); !pinned || !m.SigningKey.Equal(c.self.public()) {
		return errWelcome
	}

	self := c.self
	self.Cluster = v.Cluster
	self.ID = w.ID

	if err := self.checkCertificate(w.Certificate, authority); err != nil {
		return err
	}

	return install(folder, self, w)
}
