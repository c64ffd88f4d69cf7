package route

import (
	"encoding/base64"
	"strings"
)

// Credentials returns the name and password of a Basic Authorization header (RFC 7617). A request
// with two such headers has none, because a server might believe the one that was not checked.
func (r *Request) Credentials() (name, password string, ok bool) {
	if r.Header.Count("Authorization") != 1 {
		return "", "", false
	}

	scheme, encoded, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Basic") {
		return "", "", false
	}

	pair, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimSpace(encoded), "="))
	name, password, ok = strings.Cut(string(pair), ":")
	if !ok || err != nil {
		return "", "", false
	}

	return name, password, true
}
