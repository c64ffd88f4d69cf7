package connsync

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/sys/keyring"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/input"
)

const minKeySize = 16

// ReadKey reads the cluster's shared key from a file, and trims the white space around it. All other bytes count, a
// byte-order mark too, because the key may be binary. It refuses a file that anyone but its owner has access to.
func ReadKey(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("key file: %w", err)
	}

	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return nil, fmt.Errorf("key file %s: mode %04o lets others read it, expected 0600", path, mode)
	}

	data, err := input.ReadFile(path, input.MaxPEM)
	if err != nil {
		return nil, fmt.Errorf("key file: %w", err)
	}

	key := bytes.TrimSpace([]byte(data))
	if len(key) < minKeySize {
		return nil, fmt.Errorf("key file %s: %d bytes, expected at least %d", path, len(key), minKeySize)
	}

	return key, nil
}

// followKeys reads the key file and its staged keys every second, until ctx ends. While the file is
// unusable, the keys stay.
func (p *Peer) followKeys(ctx context.Context) {
	for ok := p.options.KeyFile != ""; ok; ok = sleep.For(ctx, time.Second) == nil {
		if key, err := ReadKey(p.options.KeyFile); err == nil {
			others := slices.DeleteFunc(keyring.Staged(p.options.KeyFile, ReadKey), func(other []byte) bool {
				return bytes.Equal(other, key)
			})
			p.keys.Store(new(append([][]byte{key}, others...)))
		}
	}
}
