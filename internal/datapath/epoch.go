package datapath

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// serviceBatch is how many services one system call reads, writes or deletes.
const serviceBatch = 4096

// epoch returns the current epoch, which is part of the key of every active service. A transaction writes its services
// under the next epoch, and activates them all by storing that epoch.
func (t *Table) epoch() uint32 { return atomic.LoadUint32(&t.control.at(0).Epoch) }

func (t *Table) storeEpoch(epoch uint32) { atomic.StoreUint32(&t.control.at(0).Epoch, epoch) }

// storedKey returns a service's key in the services map for an epoch, the version number of the set of services. The
// Table's in-memory indexes use keys with epoch 0.
func storedKey(key directorServiceKey, epoch uint32) directorServiceKey {
	key.Epoch = epoch
	return key
}

// eachService calls f for every entry of the services map, including the entries of inactive epochs. It takes no
// snapshot, so f may see concurrent changes.
func (t *Table) eachService(f func(key directorServiceKey, s *directorService)) error {
	// A small first batch is enough for most tables, and for any bucket of the hash.
	keys := make([]directorServiceKey, serviceBatch/32)
	values := make([]directorService, len(keys))

	var cursor ebpf.MapBatchCursor
	for {
		// The last batch comes together with ErrKeyNotExist.
		n, err := t.maps.Services.BatchLookup(&cursor, keys, values, nil)
		for i := range n {
			f(keys[i], &values[i])
		}
		if errors.Is(err, ebpf.ErrKeyNotExist) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the services: %w", err)
		}

		if len(keys) < serviceBatch {
			keys = make([]directorServiceKey, serviceBatch)
			values = make([]directorService, serviceBatch)
		}
	}
}

// lookUp reads the active service with the given key. The key's epoch is ignored.
func (t *Table) lookUp(key directorServiceKey) (s directorService, found bool, err error) {
	for {
		epoch := t.epoch()

		err := t.maps.Services.Lookup(storedKey(key, epoch), &s)
		if err == nil {
			return s, true, nil
		}
		if !errors.Is(err, ebpf.ErrKeyNotExist) {
			return s, false, fmt.Errorf("look up service %s: %w", keyFrom(key), err)
		}

		// A commit may have moved the service to the next epoch meanwhile. The miss counts only if none has.
		finishReads()
		if t.epoch() == epoch {
			return s, false, nil
		}
	}
}

// putServices writes services to the services map under an epoch, in batches.
func (t *Table) putServices(services map[directorServiceKey]directorService, epoch uint32) error {
	keys := make([]directorServiceKey, 0, serviceBatch)
	values := make([]directorService, 0, serviceBatch)

	flush := func() error {
		if _, err := t.maps.Services.BatchUpdate(keys, values, nil); err != nil {
			return serviceError(err)
		}

		keys = keys[:0]
		values = values[:0]
		t.reached("services written")
		return nil
	}

	for key, s := range services {
		keys = append(keys, storedKey(key, epoch))
		values = append(values, s)

		if len(keys) == serviceBatch {
			if err := flush(); err != nil {
				return err
			}
		}
	}

	if len(keys) == 0 {
		return nil
	}
	return flush()
}

// serviceError turns "map is full" into lvs.ErrMemory, the error of an ip_vs that has no room. It wraps other errors.
func serviceError(err error) error {
	if errors.Is(err, unix.E2BIG) || errors.Is(err, unix.ENOMEM) {
		return lvs.ErrMemory
	}
	return fmt.Errorf("write the services: %w", err)
}

// deleteServices deletes the given keys, which include their epoch. Missing keys are ignored.
func (t *Table) deleteServices(keys []directorServiceKey) error {
	for len(keys) > 0 {
		n := min(len(keys), serviceBatch)
		done, err := t.maps.Services.BatchDelete(keys[:n], nil)
		switch {
		case err == nil:
			keys = keys[n:]
		case errors.Is(err, ebpf.ErrKeyNotExist):
			keys = keys[done+1:] // the kernel has stopped at the missing key
		default:
			return fmt.Errorf("delete services: %w", err)
		}
	}

	return nil
}
