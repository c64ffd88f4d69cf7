package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/signed"
)

// maxClockDifference is how far a joining machine's clock may be from the director's.
const maxClockDifference = 5 * time.Minute

const getNewToken = "run drover cluster token on a director for a new one"

// Admit uses up a token and adds the machine to the roster, in one write. An error that matches ErrRefused has changed
// nothing, and its text is for the user. The same candidate may repeat its request until the token expires. The caller
// checks that a machine to be replaced does not run.
func (s *Session) Admit(ctx context.Context, request JoinRequest) (Welcome, error) {
	if err := s.CheckToken(request); err != nil {
		return Welcome{}, err
	}

	key, err := s.authorityKey()
	if err != nil {
		return Welcome{}, err
	}

	var m Machine
	if _, err := s.ChangeRoster(ctx, func(r *Roster) (err error) {
		m, err = s.register(r, request)
		return err
	}); err != nil {
		return Welcome{}, err
	}

	w, err := s.welcome()
	if err != nil {
		return Welcome{}, err
	}

	w.ID = m.ID
	w.Certificate, err = issue(s.authority(), key, m)
	return w, err
}

// CheckToken returns an error unless the request may use its token. It reads only the disk, so that
// a stranger can't keep the store busy.
func (s *Session) CheckToken(request JoinRequest) error {
	now, err := s.asDirector()
	if err == nil {
		_, err = s.invitation(&now.roster, request)
	}
	return err
}

// invitation returns the record of the request's token, if the request may use it.
func (s *Session) invitation(r *Roster, request JoinRequest) (*Invitation, error) {
	t, err := ParseToken(request.Token)
	if err != nil {
		return nil, refusal(err.Error())
	}
	if !t.pins(keyOf(s.authority()), s.self.public()) {
		return nil, ErrForeignToken
	}

	at := slices.IndexFunc(r.Invitations, func(i Invitation) bool { return i.Hash == signed.Hash(t.secret[:]) })
	if at < 0 {
		return nil, refuse("the cluster does not know this token: %s", getNewToken)
	}

	i := &r.Invitations[at]
	switch user, member := r.byID(i.UsedBy); {
	case i.By != s.self.ID: // only this director's disk is sure to know of its use
		return nil, ErrForeignToken
	case i.UsedBy != "" && (!member || !user.SigningKey.Equal(request.SigningKey)):
		return nil, refuse("this token has been used: %s", getNewToken)
	case time.Now().After(i.Expires):
		return nil, refuse("this token has expired: %s", getNewToken)
	case r.Authorities.Count > 0 && !request.Rotates:
		return nil, refuse("this cluster has replaced its CA: upgrade this machine to Drover 0.4.0 or later")
	}

	return i, nil
}

func (s *Session) register(r *Roster, request JoinRequest) (Machine, error) {
	i, err := s.invitation(r, request)
	if err != nil {
		return Machine{}, err
	}
	if i.UsedBy != "" {
		return r.member(i.UsedBy)
	}

	if ahead := time.Until(request.Time); ahead > maxClockDifference {
		return Machine{}, refuse("this machine's clock is %v ahead of the director's: fix NTP first",
			ahead.Round(time.Second))
	} else if ahead < -maxClockDifference {
		return Machine{}, refuse("this machine's clock is %v behind the director's: fix NTP first",
			ahead.Abs().Round(time.Second))
	}

	m := Machine{
		ID:            newMachineID(),
		Name:          request.Name,
		Address:       request.Address,
		Roles:         i.Roles,
		Joined:        time.Now().UTC(),
		SigningKey:    request.SigningKey,
		EncryptionKey: request.EncryptionKey,
	}

	if err := m.check(); err != nil {
		return Machine{}, refusal(err.Error())
	}

	i.UsedBy = m.ID
	if request.Replace != "" {
		if err := s.replace(r, request.Replace, m); err != nil {
			return Machine{}, err
		}
	}

	for _, other := range r.Machines {
		switch {
		case strings.EqualFold(other.Name, m.Name):
			return Machine{}, refuse("%s is a member already: choose another --name, or take its place with --replace %s",
				other.Name, other.ID)
		case other.Address == m.Address:
			return Machine{}, refuse("%s has the address %v: choose another, or take its place with --replace %s",
				other.Name, m.Address, other.ID)
		case other.SigningKey.Equal(m.SigningKey):
			return Machine{}, refuse("%s has the same key", other.Name)
		}
	}

	r.Machines = append(r.Machines, m)
	return m, nil
}

// replace removes the member whose place m takes. A token can't remove a machine that has more roles than it grants.
func (s *Session) replace(r *Roster, id string, m Machine) error {
	switch old, ok := r.byID(id); {
	case !ok:
		return refuse("no member has the ID %.40q: see drover cluster status", id)
	case id == s.self.ID:
		return refuse("%s is the director that made this token: it can't be replaced with it", old.Name)
	case !strings.EqualFold(old.Name, m.Name) && old.Address != m.Address:
		return refuse("%s has another name and address: run drover cluster remove %s on a director", old.Name, id)
	case slices.ContainsFunc(old.Roles, func(role Role) bool { return !m.Has(role) }):
		return refuse("%s has a role that this token lacks: run drover cluster remove %s on a director", old.Name, id)
	}

	r.Remove(id)
	return nil
}

// welcome returns what every member has in its folder.
func (s *Session) welcome() (Welcome, error) {
	names, err := s.storedNames()
	if err != nil {
		return Welcome{}, err
	}

	w := Welcome{Authority: s.authority().Raw, Revoked: s.Roster().Revoked}
	for _, name := range names {
		v, err := s.stored(name)
		if err != nil {
			return Welcome{}, err
		}
		w.Documents = append(w.Documents, v.Raw)
	}

	return w, nil
}
