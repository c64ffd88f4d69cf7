package cluster

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// maxRemembered bounds a memo. The store, which is untrusted, chooses some of the keys.
const maxRemembered = 4096

// A memo remembers results that are costly to compute. Its zero value is ready to use, also concurrently.
type memo[K comparable, V any] struct {
	mu     sync.Mutex // protects values
	values map[K]V
}

func (m *memo[K, V]) load(key K) (V, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	v, ok := m.values[key]
	return v, ok
}

func (m *memo[K, V]) store(key K, v V) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.values == nil || len(m.values) >= maxRemembered {
		m.values = map[K]V{}
	}

	m.values[key] = v
}

// settleTime is the age from which a file is cached. Timestamps are coarse, so a younger file may
// change and keep its ctime.
var settleTime = 2 * time.Second

// A fileCache keeps parsed files by path. It notices each change at once, at the cost of one stat.
type fileCache[T any] struct{ memo[string, cachedFile[T]] }

type cachedFile[T any] struct {
	inode uint64
	ctime unix.Timespec
	value T
}

// read returns what parse makes of the file. Callers must not modify that. Errors are not cached.
func (c *fileCache[T]) read(path string, parse func(path string) (T, error)) (T, error) {
	var now unix.Stat_t
	if unix.Stat(path, &now) != nil {
		return parse(path) // which words the error
	}

	if f, ok := c.load(path); ok && f.inode == now.Ino && f.ctime == now.Ctim {
		return f.value, nil
	}

	settled := time.Since(time.Unix(now.Ctim.Unix())) >= settleTime
	value, err := parse(path)
	if err == nil && settled {
		c.store(path, cachedFile[T]{now.Ino, now.Ctim, value})
	}

	return value, err
}
