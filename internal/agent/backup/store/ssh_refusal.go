package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// unusableKey matches ssh's message about a key that it can't load. It captures the path and the reason.
	unusableKey = lazy.Compile(`(?m)^Load key "(.+)": ([^\r\n]+)`)
	// dropped matches ssh's messages about a server that hangs up before the login.
	dropped = lazy.Compile(`kex_exchange_identification: |Connection (closed|reset) by \S+ port `)
)

var errTooManyKeys = errors.New("ssh tried more keys than the server allows: name the right one with key in the repository's block")

// A refusedError is a failed login that sshd holds against us. It matches kind, which remote.Dialer looks for.
type refusedError struct {
	error
	kind error
}

func (e refusedError) Is(target error) bool { return target == e.kind }

// refusal returns why a connection failed, given ssh's stderr and the SFTP client's error. A refused login is not a
// temporaryError, because servers ban clients that repeat it.
func (c Config) refusal(stderr string, err error) error {
	stderr = strings.TrimSpace(stderr)
	last := strings.TrimSuffix(stderr[strings.LastIndexByte(stderr, '\n')+1:], ".")

	if printed, ok := errors.AsType[*remote.ShellOutputError](err); ok {
		return fmt.Errorf(`%w, or set "Subsystem sftp internal-sftp" in its sshd_config`, printed)
	}

	switch {
	case last == "": // sshd drops what an SFTP server says on stderr
		return temporaryError{fmt.Errorf("%v: if the key has a command in authorized_keys, try that on the server", err)} // not wrapped: it may hold io.EOF
	case strings.Contains(last, "Host key verification failed"):
		return refusedError{c.hostKeyError(stderr, last), remote.ErrHostKey}
	case strings.Contains(last, "Permission denied ("): // without the list of methods, it is the system's EACCES
		return refusedError{c.loginError(stderr, last), remote.ErrDenied}
	case strings.Contains(stderr, "Too many authentication failures"):
		return refusedError{errTooManyKeys, remote.ErrDenied}
	case strings.Contains(stderr, "no matching host key type"):
		return fmt.Errorf("%s: give that machine a host key of type Ed25519", last)
	case strings.Contains(stderr, "subsystem request failed"):
		return errors.New(`the server offers no SFTP: add "Subsystem sftp internal-sftp" to its sshd_config`)
	case dropped.MatchString(stderr):
		return temporaryError{fmt.Errorf("%s: %w", last, remote.ErrDropped)}
	}

	return temporaryError{errors.New(last)}
}

func (c Config) hostKeyError(stderr, last string) error {
	if strings.Contains(stderr, "IDENTIFICATION HAS CHANGED") {
		return fmt.Errorf("%w: if you know why, replace its line in known_hosts", remote.ErrHostKey)
	}

	if _, err := os.Stat(c.KnownHosts); c.KnownHosts != "" && errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("known_hosts %s does not exist: create it with the machine's host key", c.KnownHosts)
	}

	return fmt.Errorf("%s: check the machine's host key, and add it to known_hosts", last)
}

// loginError blames the server's authorized_keys only if our key is in order.
func (c Config) loginError(stderr, last string) error {
	key := c.Key
	unusable := unusableKey.FindStringSubmatch(stderr)
	if key == "" && unusable != nil {
		key = unusable[1]
	}

	if key != "" {
		if err := remote.CheckKeyFile(key); err != nil {
			return err
		}
	}

	if unusable != nil {
		return fmt.Errorf("ssh can't load the key %s (%s): copy it again", unusable[1], unusable[2])
	}

	return fmt.Errorf("%s: add the public key to that user's authorized_keys", last)
}
