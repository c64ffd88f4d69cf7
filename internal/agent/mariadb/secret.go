package mariadb

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A secret is the key that all servers share. Each account's password is an HMAC under it, so a leaked password reveals
// no other.
type secret string

const secretVersion = "v1:"

var errNoSecret = errors.New("copy it from the primary with scp -p, or begin with: drover mariadb init --primary")

func newSecret() secret { return secret(secretVersion + rand.Text()) }

func readSecret(path string) (secret, error) {
	s, err := input.ReadToken(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s is missing: %w", path, errNoSecret)
	}
	if err != nil {
		return "", fmt.Errorf("read the secret, which needs root: %w", err)
	}

	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o077 != 0 {
		return "", fmt.Errorf("other users can access the secret: run chmod 600 %s", path)
	}

	if !strings.HasPrefix(s, secretVersion) || len(s) < len(secretVersion)+26 {
		return "", fmt.Errorf("%s is damaged or from a newer Drover: copy it from the primary again", path)
	}

	return secret(s), nil
}

func (s secret) password(account string) string {
	return secrets.DatabasePassword(string(s), account)
}

// group returns the part of the secret that a rotation keeps.
func (s secret) group() string { return secrets.DatabaseGroup(string(s)) }

func (s secret) rotated() bool { return s.group() != string(s) }

// CheckFile returns the path of the file in which init stores the password for the directors' health checks.
func (c *Config) CheckFile() string {
	return filepath.Join(filepath.Dir(c.SecretFile), "mariadb-check.secret")
}

func writeText(path string, mode fs.FileMode, text string) error {
	return writeFile(path, mode, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

// writeFile replaces a file atomically with what fill writes, and returns once it is on the disk.
func writeFile(path string, mode fs.FileMode, fill func(io.Writer) error) error {
	if err := atomicfile.Fill(path, mode, fill); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
