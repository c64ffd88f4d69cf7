package trust

import (
	"crypto/ed25519"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// ProxyKeyFile is the default path of the proxies' key.
const ProxyKeyFile = Folder + "/proxy.key"

// proxyKey returns the key of the proxies behind one VIP. It has nothing in common with the
// directors' key, because a proxy faces the Internet and may run on a web server.
func proxyKey(seed []byte) *Key {
	private := ed25519.NewKeyFromSeed(seed)
	return &Key{Proxy, private, map[Role]ed25519.PublicKey{Proxy: publicOf(private)}}
}

// NewProxyKey makes a key for the proxies behind one VIP.
func NewProxyKey() *Key { return proxyKey(newSeed()) }

// MakeProxyKey writes a new key for proxies, unless the file has one, and reports whether it did.
func MakeProxyKey(path string) (fresh bool, err error) {
	if _, err := ReadKey(path, Proxy); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return false, err
	}

	return true, NewProxyKey().write(path)
}
