package store

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCredentialsAsTyped(t *testing.T) {
	const plain = "[default]\naws_access_key_id = id\naws_secret_access_key = a/b+c\n"
	file := filepath.Join(t.TempDir(), "credentials")
	for _, text := range []string{
		"\ufeff" + plain, strings.ReplaceAll(plain, "\n", "\r"), strings.ReplaceAll(plain, " ", "\u00a0"),
		"\xff\xfe" + strings.ReplaceAll(plain, "", "\x00")[1:],
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		keys, err := readCredentials(file)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if v, err := keys.GetWithContext(nil); err != nil || v.AccessKeyID != "id" || v.SecretAccessKey != "a/b+c" {
			t.Errorf("%q: got %+v, %v", text, v, err)
		}
	}
}
