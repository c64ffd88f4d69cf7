// Package trust lets the machines of a cluster prove to each other who they are, with TLS 1.3 (RFC 8446) and
// certificates on both sides. See docs/design/privileges.md#directors-and-agents.
package trust

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A Role says whether a machine is a director, an agent or a proxy, and so which key it holds.
type Role string

// The roles.
const (
	Director Role = "director"
	Agent    Role = "agent"
	Proxy    Role = "proxy"
)

// keyVersion is the version of a key's text: "drover-ROLE-key VERSION BASE64".
const keyVersion = "1"

// A Key is the secret that all machines of one role share. The agents' key is derived from the directors' key; the
// reverse is not possible.
type Key struct {
	role    Role
	private ed25519.PrivateKey
	public  map[Role]ed25519.PublicKey
}

// NewKey makes the directors' key of a new cluster.
func NewKey() *Key { return directorKey(newSeed()) }

func newSeed() []byte {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // it never fails
	return seed
}

func publicOf(k ed25519.PrivateKey) ed25519.PublicKey { return k.Public().(ed25519.PublicKey) }

func directorKey(seed []byte) *Key {
	k := &Key{role: Director, private: ed25519.NewKeyFromSeed(seed)}
	k.public = k.ForAgents().public
	return k
}

func agentKey(seed []byte, directors ed25519.PublicKey) *Key {
	private := ed25519.NewKeyFromSeed(seed)
	return &Key{Agent, private, map[Role]ed25519.PublicKey{Director: directors, Agent: publicOf(private)}}
}

// ForAgents derives the agents' key from the directors' (RFC 5869).
func (k *Key) ForAgents() *Key {
	seed, err := hkdf.Key(sha256.New, k.private.Seed(), nil, "drover agent key "+keyVersion, ed25519.SeedSize)
	if err != nil {
		panic(err) // only for other lengths than these
	}
	return agentKey(seed, publicOf(k.private))
}

// Text returns the content of the key's file.
func (k *Key) Text() string {
	data := k.private.Seed()
	if k.role == Agent {
		data = slices.Concat(data, k.public[Director])
	}
	return fmt.Sprintf("%s %s %s\n", k.role.label(), keyVersion, base64.StdEncoding.EncodeToString(data))
}

func (r Role) label() string { return "drover-" + string(r) + "-key" }

// maker returns the command that makes the role's key.
func (r Role) maker() string {
	if r == Proxy {
		return "drover proxy key"
	}
	return "drover machines key"
}

// ParseKey parses the content of a key file, which must hold the key of role. Its errors never quote the text, which is
// secret.
func ParseKey(text string, role Role) (*Key, error) {
	words := strings.Fields(text)
	switch {
	case len(words) < 3 || !slices.Contains([]string{Director.label(), Agent.label(), Proxy.label()}, words[0]):
		return nil, errors.New("expected a key made by " + role.maker())
	case words[0] != role.label() && role == Proxy:
		return nil, errors.New("a proxy must not hold this key: expected one made by " + role.maker())
	case words[0] != role.label():
		return nil, fmt.Errorf("this is the other key: expected a copy of %s", role.FileName())
	case words[1] != keyVersion:
		return nil, errors.New("a newer Drover made this key: upgrade this machine")
	}

	data, err := base64.StdEncoding.DecodeString(words[2])
	switch {
	case err == nil && role == Director && len(data) == ed25519.SeedSize:
		return directorKey(data), nil
	case err == nil && role == Proxy && len(data) == ed25519.SeedSize:
		return proxyKey(data), nil
	case err == nil && role == Agent && len(data) == ed25519.SeedSize+ed25519.PublicKeySize:
		return agentKey(data[:ed25519.SeedSize], data[ed25519.SeedSize:]), nil
	}

	return nil, errors.New("the key is damaged: copy it again")
}
