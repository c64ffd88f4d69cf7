// Package htpasswd verifies passwords against the files that Apache's htpasswd writes, and against
// hashes of the same forms. No error of this package has a name, a hash or a password in it.
package htpasswd

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// ErrUnsupported means that no password can match a hash.
var ErrUnsupported = errors.New(`expected a whole hash of the kind bcrypt, $apr1$, $1$, $5$, $6$, {SHA}, {SSHA} or {PLAIN}; "htpasswd -B" makes one`)

// A matcher reports whether a password has a certain hash. Its time does not tell how near a wrong password is.
type matcher func(password []byte) bool

var (
	bcryptForm = lazy.Compile(`^\$2[aby]\$(?:0[4-9]|[12]\d|3[01])\$[./\w]{53}$`)
	md5Form    = lazy.Compile(`^(\$1\$|\$apr1\$)([^$]{0,8})\$([./\w]{22})$`)
	shaForm    = lazy.Compile(`^\$([56])\$(?:rounds=([1-9]\d{3,8})\$)?([^$]{0,16})\$([./\w]+)$`)
)

// Check returns an error if no password can match a hash.
func Check(hash string) error {
	if parseHash(hash) == nil {
		return ErrUnsupported
	}
	return nil
}

// parseHash returns nil for a hash that is damaged, or of an unknown kind.
func parseHash(hash string) matcher {
	if plain, ok := strings.CutPrefix(hash, "{PLAIN}"); ok {
		sum := sha256.Sum256([]byte(plain)) // hides its length
		return func(password []byte) bool {
			got := sha256.Sum256(password)
			return equal(got[:], sum[:])
		}
	}

	if kind, text, _ := strings.Cut(hash, "}"); kind == "{SHA" || kind == "{SSHA" {
		raw, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
		unexpectedSalt := kind == "{SHA" && len(raw) > sha1.Size
		if err != nil || len(raw) < sha1.Size || unexpectedSalt {
			return nil
		}

		return func(password []byte) bool {
			return equal(digest(sha1.New(), password, raw[sha1.Size:]), raw[:sha1.Size])
		}
	}

	if bcryptForm.MatchString(hash) {
		return func(password []byte) bool { return bcrypt.CompareHashAndPassword([]byte(hash), password) == nil }
	}

	if m := md5Form.FindStringSubmatch(hash); m != nil {
		return func(password []byte) bool {
			return equal(encode(md5Crypt(md5.New(), password, []byte(m[1]), []byte(m[2])), md5Order), []byte(m[3]))
		}
	}

	if m := shaForm.FindStringSubmatch(hash); m != nil {
		return parseSHACrypt(m[1], m[2], m[3], m[4])
	}

	return nil
}

func parseSHACrypt(kind, statedRounds, salt, sum string) matcher {
	newHash := sha256.New
	order := sha256Order
	if kind == "6" {
		newHash = sha512.New
		order = sha512Order
	}

	if len(sum) != base64.RawStdEncoding.EncodedLen(len(order)) {
		return nil
	}

	rounds, err := strconv.Atoi(statedRounds)
	if err != nil {
		rounds = 5000
	}

	return func(password []byte) bool {
		return equal(encode(shaCrypt(newHash(), password, []byte(salt), rounds), order), []byte(sum))
	}
}

func equal(a, b []byte) bool { return subtle.ConstantTimeCompare(a, b) == 1 }
