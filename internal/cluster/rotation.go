package cluster

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"slices"
)

// A Step says how far the rotation of a secret or of the CA has come. Members that are one step apart work together.
//
//	Idle -> Accept -> Use -> Retire -> Idle
type Step string

// The steps.
const (
	Idle   Step = ""
	Accept Step = "accept" // members use the old value, and accept both
	Use    Step = "use"    // they use the new value, and accept both
	Retire Step = "retire" // they accept only the new value
)

// A Rotation is the stored progress of one.
type Rotation struct {
	Step    Step `json:"step,omitempty"`
	Count   int  `json:"count"`   // of all steps so far, also of earlier rotations
	Revoked int  `json:"revoked"` // how many machines had been removed when the new value was made
}

// ErrOvertaken means that a rotation is not at the step that the caller has seen.
var ErrOvertaken = errors.New("another command has changed it meanwhile")

// Next returns the rotation at its next step.
func (r Rotation) Next(roster Roster) Rotation {
	if r.Step == Idle {
		r.Revoked = len(roster.Revoked)
	}
	r.Step = map[Step]Step{Idle: Accept, Accept: Use, Use: Retire, Retire: Idle}[r.Step]
	r.Count++
	return r
}

// Exposed reports whether a machine that may know the new value has been removed.
func (r Rotation) Exposed(roster Roster) bool { return len(roster.Revoked) > r.Revoked }

// Authorities is the roster's record of the CAs. It is zero until the first rotation.
type Authorities struct {
	Rotation
	Certificates [][]byte `json:"certificates"` // of the CAs that are accepted, in DER; the first issues
}

// authorities returns the CAs that are accepted. The first issues.
func (s *Session) authorities() []*x509.Certificate {
	if list := s.current().authorities; len(list) > 0 {
		return list
	}
	return []*x509.Certificate{s.firstAuthority}
}

func (s *Session) authority() *x509.Certificate { return s.authorities()[0] }

func (s *Session) certified(c *x509.Certificate) bool {
	return slices.ContainsFunc(s.authorities(), func(ca *x509.Certificate) bool {
		return c.CheckSignatureFrom(ca) == nil
	})
}

// AuthoritiesPEM returns the certificates of the CAs that are accepted. The first issues.
func (s *Session) AuthoritiesPEM() (list []string) {
	for _, ca := range s.authorities() {
		list = append(list, string(certificatePEM(ca.Raw)))
	}
	return list
}

// AdvanceAuthority takes the CA's rotation to the step after from, which all members must have reached.
func (s *Session) AdvanceAuthority(ctx context.Context, from Rotation) error {
	keys, err := s.Read(ctx, authorityName)
	if err != nil {
		return err
	}

	roster := s.Roster()
	if roster.Authorities.Rotation != from {
		return ErrOvertaken
	}

	key, err := s.authorityKey()
	if err != nil {
		return err
	}

	list := roster.Authorities.Certificates
	switch from.Step {
	case Idle: // the key is stored before the roster names it, and beside the key of a command that may be quicker
		ca, fresh, err := newAuthority(s.self.Cluster)
		if err == nil {
			_, err = s.write(ctx, authorityName, slices.Concat(keys.Data, fresh.Seed()), keys, []Role{Director})
		}
		if err != nil {
			return err
		}

		list = [][]byte{s.authority().Raw, ca.Raw}

	case Accept:
		list = [][]byte{list[1], list[0]}

	case Use:
		list = list[:1]

	case Retire:
		if _, err := s.write(ctx, authorityName, key.Seed(), keys, []Role{Director}); err != nil {
			return err
		}
	}

	_, err = s.ChangeRoster(ctx, func(r *Roster) error {
		if r.Authorities.Rotation != from {
			return ErrOvertaken
		}

		r.Authorities = (Authorities{from.Next(roster), list})
		if r.Authorities.Step == Use {
			r.Invitations = nil // tokens pin the old CA
		}

		return nil
	})

	return err
}

// SealedAuthority returns the document with the CA's key, which only directors can decrypt.
func (s *Session) SealedAuthority() ([]byte, error) {
	v, err := s.stored(authorityName)
	return bytes.Clone(v.Raw), err
}

// AcceptAuthority verifies another member's SealedAuthority, and stores it if it is newer.
func (s *Session) AcceptAuthority(raw []byte) error {
	_, _, err := s.accept(authorityName, raw)
	return err
}
