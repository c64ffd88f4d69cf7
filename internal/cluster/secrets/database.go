package secrets

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// rotatedMark divides a rotated mariadb.secret: the database's first secret, the mark, and a random text.
const rotatedMark = "+rotated:"

// DatabaseGroup returns the part of a mariadb.secret that rotation keeps. It names the database's
// lease and votes, which a server that was away must find again.
func DatabaseGroup(secret string) string {
	first, _, _ := strings.Cut(strings.TrimSpace(secret), rotatedMark)
	return first
}

// DatabasePassword returns the password of one of Drover's accounts, given the content of mariadb.secret.
func DatabasePassword(secret, account string) string {
	mac := hmac.New(sha256.New, []byte(strings.TrimSpace(secret)))
	mac.Write([]byte(account))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

func nextDatabaseSecret(old string) string {
	return DatabaseGroup(old) + rotatedMark + rand.Text() + "\n"
}
