// Package signed has the format of the cluster's documents, and the rules that order their versions. It does no I/O.
// See docs/design/cluster.md.
package signed

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"time"
)

const (
	format = 1
	// maxAncestors is how far a reader may be behind and still notice a fork.
	maxAncestors = 256
	maxSize      = 1400 << 10 // etcd takes 1.5 MB in one request
)

var (
	// ErrMalformed means that the bytes are not a document.
	ErrMalformed = errors.New("it is not a document")
	// ErrNewerFormat means that this program is too old to read the document.
	ErrNewerFormat = errors.New("a newer Drover wrote it: upgrade this machine")
)

// A Header describes one version of a document.
type Header struct {
	Format     int        `json:"format"`
	Cluster    string     `json:"cluster"`
	Name       string     `json:"name"`
	Era        int64      `json:"era,omitempty"` // a later era replaces all versions of an earlier one
	Serial     int64      `json:"serial"`
	Ancestors  []string   `json:"ancestors,omitempty"` // the hashes of earlier versions, the newest first
	By         string     `json:"by"`                  // the signer's ID
	ByName     string     `json:"by_name"`
	At         time.Time  `json:"at"`
	Readers    []string   `json:"readers,omitempty"`    // roles; if there are any, the payload is encrypted
	Recipients string     `json:"recipients,omitempty"` // the hash of the keys that it is encrypted for
	Succession Succession `json:"succession,omitempty"` // only in the roster
}

// A Version is a header and a payload with their signature. The zero Version stands for a document that was never
// written.
type Version struct {
	Header
	Payload []byte
	Raw     []byte // three parts, separated by newlines: the signature in base64, the header in JSON, the payload
	Hash    string // of header and payload

	signature []byte
}

// Hash returns the SHA-256 of data as text.
func Hash(data []byte) string {
	sum := sha256.Sum256(data)
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Next returns the start of the header that follows v.
func (v Version) Next() Header {
	h := Header{Era: v.Era, Serial: v.Serial + 1}
	if v.Serial > 0 {
		h.Ancestors = slices.Concat([]string{v.Hash}, v.Ancestors[:min(len(v.Ancestors), maxAncestors-1)])
	}
	return h
}

// Sign returns the version with this header and payload.
func Sign(key ed25519.PrivateKey, h Header, payload []byte) (Version, error) {
	h.Format = format

	header, err := json.Marshal(h)
	if err != nil {
		return Version{}, err
	}

	body := slices.Concat(header, []byte("\n"), payload)
	signature := ed25519.Sign(key, message(Hash(body)))
	return Parse(slices.Concat(base64.StdEncoding.AppendEncode(nil, signature), []byte("\n"), body))
}

func message(hash string) []byte { return []byte("drover document\x00" + hash) }

// Parse decodes a version. It does not check the signature.
func Parse(raw []byte) (Version, error) {
	first, body, _ := bytes.Cut(raw, []byte("\n"))
	header, payload, complete := bytes.Cut(body, []byte("\n"))
	signature, err := base64.StdEncoding.AppendDecode(nil, first)
	if !complete || err != nil || len(raw) > maxSize {
		return Version{}, ErrMalformed
	}

	v := Version{Payload: payload, Raw: raw, Hash: Hash(body), signature: signature}
	switch err := json.Unmarshal(header, &v.Header); {
	case v.Format > format:
		return Version{}, ErrNewerFormat
	case err != nil || v.Format != format || v.Serial < 1:
		return Version{}, ErrMalformed
	}

	return v, nil
}

// SignedBy reports whether the owner of key has signed v.
func (v Version) SignedBy(key ed25519.PublicKey) bool {
	return len(key) == ed25519.PublicKeySize && ed25519.Verify(key, message(v.Hash), v.signature)
}

// An Order says how one version relates to another.
type Order int

// The orders.
const (
	Same Order = iota
	Newer
	Older
	Forked // neither descends from the other
)

// Compare returns how v relates to known.
func (v Version) Compare(known Version) Order {
	switch {
	case v.Hash == known.Hash:
		return Same
	case v.follows(known):
		return Newer
	case known.follows(v):
		return Older
	}

	return Forked
}

func (v Version) follows(old Version) bool {
	if v.Era != old.Era {
		return v.Era > old.Era
	}
	gap := v.Serial - old.Serial
	if gap <= 0 {
		return false
	}

	cannotCompare := old.Serial == 0 || gap > int64(len(v.Ancestors))
	return cannotCompare || v.Ancestors[gap-1] == old.Hash
}
