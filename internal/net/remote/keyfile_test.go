package remote

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/drover-lvs/drover/test/must"
)

func TestCheckKeyFile(t *testing.T) {
	t.Chdir(t.TempDir())
	key, _, err := EnsureKey("good")
	must.NoError(t, err)

	text, err := os.ReadFile("good")
	must.NoError(t, err)
	good := string(text)
	locked, err := ssh.MarshalPrivateKeyWithPassphrase(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), "", []byte("a phrase"))
	must.NoError(t, err)

	for name, c := range map[string]struct {
		text string
		mode fs.FileMode
		want string
	}{
		"intact":     {good, 0o400, "<nil>"},
		"open":       {good, 0o644, "the key open has mode 644"},
		"windows":    {strings.ReplaceAll(good, "\n", "\r\n"), 0o600, "the key windows has CRLF"},
		"marked":     {"\ufeff" + good, 0o600, "the key marked has a byte-order mark"},
		"pasted":     {strings.TrimSpace(good), 0o600, "the key pasted lacks the newline"},
		"half":       {good[:100], 0o600, "the key half is cut short"},
		"passphrase": {string(pem.EncodeToMemory(locked)), 0o600, "the key passphrase has a passphrase"},
		"public":     {key.Public().String(), 0o644, "the key public is a public key"},
		"putty":      {"PuTTY-User-Key-File-3: ssh-ed25519\n", 0o600, "the key putty is in PuTTY's format"},
		"empty":      {"", 0o600, "the key empty is not a private key"},
		"missing":    {"", 0, "the key missing does not exist"},
	} {
		if c.mode != 0 {
			must.NoError(t, os.WriteFile(name, []byte(c.text), 0o600))
			must.NoError(t, os.Chmod(name, c.mode))
		}

		if got := fmt.Sprint(CheckKeyFile(name)); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestUnknownHostKeyType(t *testing.T) {
	t.Chdir(t.TempDir())
	const kind = "ssh-mldsa44-ed25519@openssh.com"
	blob := ssh.Marshal(struct{ Kind, Key string }{kind, strings.Repeat("k", 1344)})
	must.NoError(t, os.WriteFile("a.pub", []byte(kind+" "+base64.StdEncoding.EncodeToString(blob)+"\n"), 0o600))
	if _, err := ReadHostKeys("*.pub"); fmt.Sprint(err) != "a.pub: expected a public key of type Ed25519, ECDSA or RSA" {
		t.Errorf("only an unknown type: %v", err)
	}

	known := newKey(t).Public()
	must.NoError(t, os.WriteFile("b.pub", []byte(known.String()), 0o600))
	if keys, err := ReadHostKeys("*.pub"); fmt.Sprint(keys) != fmt.Sprint([]PublicKey{known}) || err != nil {
		t.Errorf("beside a known type: %v, %v", keys, err)
	}
}
