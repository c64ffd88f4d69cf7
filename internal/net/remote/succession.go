package remote

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// A Succession says that one key takes the place of another. The old key has signed it, so it gives no new access.
type Succession struct {
	Old       PublicKey     `json:"old"`
	New       PublicKey     `json:"new"`
	Signature ssh.Signature `json:"signature"`
}

// NewSuccession returns the Succession of two private keys in OpenSSH's format.
func NewSuccession(old, next string) (*Succession, error) {
	from, errOld := ssh.ParsePrivateKey([]byte(old))
	to, err := ssh.ParsePrivateKey([]byte(next))
	if err = errors.Join(errOld, err); err != nil {
		return nil, err
	}

	s := &Succession{Old: Key{from}.Public(), New: Key{to}.Public()}
	signature, err := from.Sign(rand.Reader, s.message())
	if err != nil {
		return nil, err
	}

	s.Signature = *signature
	return s, nil
}

func (s *Succession) message() []byte { return []byte("drover succession\x00" + s.New.String()) }

// Apply returns the text of an authorized_keys in which each line of the old key has a twin for the
// new one, with the same options. With retire, it drops the old key's lines.
func (s *Succession) Apply(text string, retire bool) (string, error) {
	if s.Old.IsZero() || s.New.IsZero() || s.Old.key.Verify(s.message(), &s.Signature) != nil {
		return "", errors.New("the old key has not signed the new one")
	}

	lines := strings.Split(text, "\n")
	var result []string
	for _, line := range lines {
		key, _, options, _, err := ssh.ParseAuthorizedKey([]byte(line))
		isOld := err == nil && PublicKey{key}.String() == s.Old.String()
		if !isOld || !retire {
			result = append(result, line)
		}

		twin := strings.TrimSpace(strings.Join(options, ",") + " " + s.New.String())
		if isOld && !slices.Contains(lines, twin) {
			result = append(result, twin)
		}
	}

	return strings.Join(result, "\n"), nil
}
