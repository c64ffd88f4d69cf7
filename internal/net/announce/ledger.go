package announce

import (
	"slices"
	"time"
)

// An item is one address, VMAC, route or rule. Several virtual routers may share it.
type item[T any] struct {
	key     any
	value   T
	owners  []*router
	tracked bool // restore it if it disappears

	tried    bool // it has been added, or that has failed, since it was last asked for
	placed   bool // the last attempt to add it has succeeded
	existed  bool // at least one attempt to add it has succeeded
	leftover bool // it is to be removed because an earlier process may have added it
	failure  failure
}

// A ledger tracks the desired and the stale items of one kind, such as addresses. The kernel has one copy of each item,
// however many virtual routers list it, so an item is removed only when no router needs it any more.
type ledger[T any] struct {
	wanted []*item[T] // in the order of the configuration
	stale  []*item[T] // to be removed

	byKey  map[any]*item[T] // of wanted
	before map[any]*item[T] // from begin to end: wanted and stale as they were
}

// begin starts rebuilding the list of addresses, VMACs, routes or rules that the kernel should
// have. The caller then calls ledger.want for each of them, and ledger.end to finish.
func (l *ledger[T]) begin() {
	l.stale = slices.Concat(l.stale, l.wanted)
	l.wanted = nil
	l.byKey = map[any]*item[T]{}
	l.before = map[any]*item[T]{}
	for _, it := range l.stale {
		l.before[it.key] = it
	}
}

// want records that a virtual router needs an address, VMAC, route or rule in the kernel. It
// reports whether that item is new, which means that we have not yet tried to add it.
func (l *ledger[T]) want(key any, value T, owner *router, tracked bool) (isNew bool) {
	it := l.byKey[key]
	if it == nil {
		it = &item[T]{key: key, value: value}
		if was := l.before[key]; was != nil && !was.leftover {
			it.tried = was.tried
			it.placed = was.placed
			it.existed = was.existed
			it.failure = was.failure
		}

		l.wanted = append(l.wanted, it)
		l.byKey[key] = it
	}

	isNew = !it.tried
	it.owners = append(it.owners, owner)
	it.tracked = it.tracked || tracked
	it.placed = it.placed && !owner.reinstall

	return isNew
}

// discard schedules the removal of an address, VMAC, route or rule that an earlier process may have
// left in the kernel. It is not removed if a virtual router wants it.
func (l *ledger[T]) discard(key any, value T, owner *router) {
	l.stale = append(l.stale, &item[T]{key: key, value: value, owners: []*router{owner}, tracked: true, leftover: true})
}

// end finishes rebuilding the list of addresses, VMACs, routes or rules that the kernel should have (see ledger.begin).
// Afterwards l.stale holds only the items to remove, because no virtual router wants them any more.
func (l *ledger[T]) end() {
	seen := map[any]bool{}
	l.stale = slices.DeleteFunc(l.stale, func(it *item[T]) bool {
		drop := l.byKey[it.key] != nil || seen[it.key]
		seen[it.key] = true
		it.tried = false
		return drop
	})

	l.before = nil
}

// due returns the desired addresses, VMACs, routes or rules to add to the kernel in this reconciliation. New items
// are always due. Items that failed, or that must be restored if they disappear, are due only while a virtual router
// that holds them is alive: it has sent an advert recently, or its addresses never expire.
func (l *ledger[T]) due() (all []*item[T]) {
	for _, it := range l.wanted {
		alive := slices.ContainsFunc(it.owners, func(r *router) bool { return r.alive })
		if !it.tried || alive && (it.tracked || !it.placed) {
			all = append(all, it)
		}
	}

	return all
}

// failing reports whether an address, VMAC, route or rule has yet to be added to the kernel or
// removed from it, and so needs another attempt.
func (l *ledger[T]) failing() bool {
	return len(l.stale) > 0 || slices.ContainsFunc(l.wanted, func(it *item[T]) bool { return !it.placed })
}

// recordAdded records the results of adding addresses, VMACs, routes or rules to the kernel. It returns the items
// that the kernel did not have before, and the addresses that have a new MAC.
func (l *ledger[T]) recordAdded(k *Manager, items []*item[T], results []Result, now time.Time) (changed []*item[T]) {
	for i, it := range items {
		r := results[i]
		it.tried = true
		it.placed = r.Err == nil
		it.existed = it.existed || r.Err == nil
		k.record(&it.failure, it.owners[0].Name, r.Err, now)

		if r.Note != "" {
			k.options.Log(r.Note)
		}
		if r.Changed || r.NewMAC {
			changed = append(changed, it)
		}
	}

	return changed
}

// recordRemoved records the results of removing the addresses, VMACs, routes or rules that are no longer
// wanted (l.stale), and reports whether the kernel had any of them. One that can't be removed stays
// for another attempt, unless the kernel never accepted it, such as a route with a wrong option.
func (l *ledger[T]) recordRemoved(k *Manager, results []Result, now time.Time) (changed bool) {
	var left []*item[T]
	for i, it := range l.stale {
		changed = changed || results[i].Changed
		mayExist := it.existed || it.leftover && !it.owners[0].replaced
		if results[i].Err != nil && mayExist {
			k.record(&it.failure, it.owners[0].Name, results[i].Err, now)
			left = append(left, it)
		}
	}

	l.stale = left
	return changed
}

func valuesOf[T any](items []*item[T]) []T {
	values := make([]T, len(items))
	for i, it := range items {
		values[i] = it.value
	}
	return values
}
