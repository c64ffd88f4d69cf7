package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/crypto/ssh"
)

// maxKeyFile is far more bytes than the largest RSA key has.
const maxKeyFile = 1 << 20

// CheckKeyFile returns an error that says why the ssh program can't log in with the private key at
// path, and what to do. It returns nil if it finds no fault. Call it after a refused login: ssh can
// get around some faults with an agent.
func CheckKeyFile(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the key %s does not exist: copy it there, or correct the path", path)
	case err != nil:
		return fmt.Errorf("read the key: %w", err)
	case !info.Mode().IsRegular():
		return fmt.Errorf("the key %s is not a file: correct the path", path)
	}

	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("read the key: %w", err)
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile))
	if err != nil {
		return fmt.Errorf("read the key: %w", err)
	}

	if fault := keyFault(text, info.Mode().Perm()); fault != "" {
		return fmt.Errorf("the key %s %s", path, fault)
	}

	return nil
}

func keyFault(text []byte, mode fs.FileMode) string {
	_, err := ssh.ParseRawPrivateKey(text)
	_, locked := errors.AsType[*ssh.PassphraseMissingError](err)
	openSSH := bytes.Contains(text, []byte("BEGIN OPENSSH PRIVATE KEY")) // ssh is less strict with the older formats
	switch {
	case new(PublicKey).UnmarshalText(text) == nil:
		return "is a public key: name the private key instead"
	case bytes.HasPrefix(text, []byte("PuTTY-")):
		return "is in PuTTY's format: convert it with puttygen -O private-openssh"
	case !bytes.Contains(text, []byte("PRIVATE KEY-----")):
		return "is not a private key in plain text: copy it again"
	case mode&0o077 != 0:
		return fmt.Sprintf("has mode %o, so ssh ignores it: run chmod 600 on it", mode)
	case openSSH && bytes.ContainsRune(text, '\r'):
		return "has CRLF line ends: convert them with dos2unix"
	case openSSH && !bytes.HasPrefix(text, []byte("-----BEGIN")):
		return "has a byte-order mark or other text before -----BEGIN: remove it"
	case openSSH && !bytes.Contains(text, []byte("-----END")):
		return "is cut short: copy it again"
	case openSSH && bytes.HasSuffix(text, []byte("-----")):
		return "lacks the newline after its last line: add one"
	case locked:
		return "has a passphrase: remove it with ssh-keygen -p"
	}

	return ""
}
