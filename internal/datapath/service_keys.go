package datapath

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cilium/ebpf"
)

// A serviceRow is an entry of the services map. Its key has epoch 0.
type serviceRow struct {
	key   directorServiceKey
	value directorService
}

// serviceKeys are the keys that a reader of a shared view has found. Listing the map visits each of its buckets, which
// takes as long as looking up a few hundred keys.
type serviceKeys struct {
	keys           []directorServiceKey
	epoch, changes uint32
	at             time.Time
}

const (
	fewServices = 256
	// keysLast bounds how long we miss a new service whose writer was killed before it had counted its change.
	keysLast = 30 * time.Second
)

// serviceRows returns the services of an epoch, in any order.
func (t *Table) serviceRows(epoch uint32) (rows []serviceRow, err error) {
	found := &serviceKeys{epoch: epoch, changes: atomic.LoadUint32(&t.control.at(0).Changes), at: time.Now()}
	k := t.keys.Load()
	if k != nil && k.epoch == epoch && k.changes == found.changes && found.at.Sub(k.at) < keysLast {
		return t.lookUpAll(k.keys, epoch)
	}

	err = t.eachService(func(key directorServiceKey, s *directorService) {
		if key.Epoch == epoch {
			rows = append(rows, serviceRow{storedKey(key, 0), *s})
		}
	})
	if err == nil && len(rows) <= fewServices && t.sharers.Load() > 0 {
		for i := range rows {
			found.keys = append(found.keys, rows[i].key)
		}
		t.keys.Store(found)
	}

	return rows, err
}

func (t *Table) lookUpAll(keys []directorServiceKey, epoch uint32) (rows []serviceRow, err error) {
	for _, key := range keys {
		row := serviceRow{key: key}
		switch err := t.maps.Services.Lookup(storedKey(key, epoch), &row.value); {
		case err == nil:
			rows = append(rows, row)
		case !errors.Is(err, ebpf.ErrKeyNotExist):
			return nil, fmt.Errorf("look up service %s: %w", keyFrom(key), err)
		}
	}

	return rows, nil
}
