package pools

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// An update writes services to the data path, in a single transaction if there is room, and records the outcome.
type update struct {
	table   Table
	before  map[lvs.ServiceKey][]destinationAddr // the services and servers that we managed before the update
	managed map[lvs.ServiceKey][]destinationAddr // and after it
	written map[lvs.ServiceKey][]lvs.Destination // see Director.update
	applied map[lvs.ServiceKey]lvs.ServiceState  // the desired services as the table holds them, unless refused
	refused map[lvs.ServiceKey][]refusal
	splits  int // extra transactions used because the data path was full
}

// A refusal is a real server that the data path rejected, or a whole service if server is zero.
type refusal struct {
	server destinationAddr
	err    error
}

// maxSplits limits the extra transactions that an update spends on finding which services still fit
// into a full data path. Services that are left after that count as refused, without an attempt.
const maxSplits = 64

// update writes the desired services to the data path, and removes the obsolete services (gone). It
// returns an error only if the data path can't be changed at all. The result lists the individual
// services and servers that the data path rejected.
//
// written has the servers that earlier updates have written, of the services whose pools have not changed since. Those
// servers keep what "drover drain" or ipvsadm has done to them.
func (d *Director) update(
	desired []lvs.ServiceState,
	gone map[lvs.ServiceKey][]destinationAddr,
	written map[lvs.ServiceKey][]lvs.Destination,
) (u *update, err error) {
	t, err := d.options.Open()
	if err != nil {
		return nil, err
	}
	defer func() { err = joinClose(err, t) }()

	u = &update{
		table:   t,
		before:  d.managed,
		managed: maps.Clone(d.managed),
		written: written,
		applied: map[lvs.ServiceKey]lvs.ServiceState{},
		refused: map[lvs.ServiceKey][]refusal{},
	}

	full, err := u.commit(desired, gone)
	if !full {
		return u, err
	}

	// The data path is full. Free the space of the obsolete services, and then find out what fits.
	if _, err := u.commit(nil, gone); err != nil {
		return nil, err
	}

	// Existing services go first, so that a new service can't take the space that their changes need.
	slices.SortStableFunc(desired, func(a, b lvs.ServiceState) int { return u.rank(&a) - u.rank(&b) })
	return u, u.bisect(desired)
}

// rank returns 0 for a service that we managed before the update, and 1 for a new service.
func (u *update) rank(s *lvs.ServiceState) int {
	if _, known := u.before[s.ServiceKey]; known {
		return 0
	}
	return 1
}

// bisect commits as many of the services as fit into a full data path, by splitting the list in half recursively.
func (u *update) bisect(desired []lvs.ServiceState) error {
	if len(desired) == 1 || u.splits >= maxSplits {
		for i := range desired {
			u.refused[desired[i].ServiceKey] = []refusal{{err: lvs.ErrMemory}}
		}
		return nil
	}

	middle := len(desired) / 2
	for _, half := range [][]lvs.ServiceState{desired[:middle], desired[middle:]} {
		u.splits++

		full, err := u.commit(half, nil)
		if full {
			err = u.bisect(half)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// commit applies the changes in one transaction. If they don't all fit, nothing changes and full is true.
func (u *update) commit(desired []lvs.ServiceState, gone map[lvs.ServiceKey][]destinationAddr) (full bool, err error) {
	if err := u.table.Begin(); err != nil {
		return false, err
	}

	if err := removeServices(u.table, gone); err != nil {
		return false, err
	}

	applied := make([]lvs.ServiceState, len(desired))
	refused := make([][]refusal, len(desired))
	for i := range desired {
		applied[i], refused[i], err = u.putService(&desired[i])
		if err != nil {
			return false, fmt.Errorf("%s: %w", desired[i].ServiceKey, err)
		}
	}

	if err := u.table.Commit(); err != nil {
		return errors.Is(err, lvs.ErrMemory), err
	}

	// Nothing is recorded before the commit, because a transaction that does not fit is tried again in parts.
	for key := range gone {
		delete(u.managed, key)
	}

	for i := range desired {
		key := desired[i].ServiceKey
		if len(refused[i]) > 0 {
			u.refused[key] = refused[i]
		}

		// A service that could not be added has the zero key.
		if applied[i].ServiceKey == key {
			u.applied[key] = applied[i]
			u.managed[key] = addresses(applied[i].Destinations)
		}
	}

	return false, nil
}

// removeServices deletes services from the data path. A service that is already gone is not an error.
func removeServices(t Table, gone map[lvs.ServiceKey][]destinationAddr) error {
	for key := range gone {
		if err := t.DeleteService(key); err != nil && !errors.Is(err, lvs.ErrNoService) {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

// refusalErrors are the errors by which the data path rejects a single service or server.
var refusalErrors = []error{
	lvs.ErrInvalidDestination,
	lvs.ErrRange,
	lvs.ErrMemory,
	lvs.ErrNoScheduler,
	lvs.ErrServiceExists,
	lvs.ErrDestinationExists,
	lvs.ErrNeedsBPF,
}

// isRefusal reports whether err rejects just one service or server and leaves the table unchanged.
// Any other error means that the data path can't be changed.
func isRefusal(err error) bool {
	var unsupported *lvs.UnsupportedError
	if errors.As(err, &unsupported) {
		return true
	}

	return slices.ContainsFunc(refusalErrors, func(target error) bool { return errors.Is(err, target) })
}

// putService adds or edits a service (want) and its real servers. It returns the service as the
// data path then holds it, and the changes that the data path rejected. It deletes only servers
// that this director added earlier, so servers added with ipvsadm stay.
func (u *update) putService(want *lvs.ServiceState) (applied lvs.ServiceState, refused []refusal, err error) {
	t := u.table
	applied.Service = want.Service

	actual, err := t.Service(want.ServiceKey)
	switch {
	case isNoService(err):
		err = t.AddService(want.Service)
		if isRefusal(err) {
			return lvs.ServiceState{}, []refusal{{err: err}}, nil
		}

	case err == nil && !sameService(&actual.Service, &want.Service):
		err = t.EditService(want.Service)
		if isRefusal(err) {
			// The service keeps its old settings, but its servers are still updated.
			applied.Service = actual.Service
			refused = []refusal{{err: err}}
			err = nil
		}
	}
	if err != nil {
		return applied, nil, err
	}

	if err := u.deleteObsolete(want, &actual); err != nil {
		return applied, nil, err
	}

	listed := byAddress(actual.Destinations)
	written := byAddress(u.written[want.ServiceKey])
	for _, d := range want.Destinations {
		// Writing such a server again would undo a drain or an edit by hand.
		alreadyWritten := written[d.Addr] != nil && sameServer(written[d.Addr], &d)
		if alreadyWritten && listed[d.Addr] != nil {
			applied.Destinations = append(applied.Destinations, d)
			continue
		}

		server, err := putServer(t, want.ServiceKey, listed[d.Addr], d)
		if isRefusal(err) {
			refused = append(refused, refusal{d.Addr, err})
		} else if err != nil {
			return applied, nil, fmt.Errorf("server %s: %w", d.Addr, err)
		}

		if server != nil {
			applied.Destinations = append(applied.Destinations, *server)
		}
	}

	return applied, refused, nil
}

// deleteObsolete deletes the servers of a service that this director has added, and that it no longer wants.
func (u *update) deleteObsolete(want, actual *lvs.ServiceState) error {
	obsolete := setOf(u.before[want.ServiceKey])
	for _, d := range want.Destinations {
		delete(obsolete, d.Addr)
	}

	for _, d := range actual.Destinations {
		if !obsolete[d.Addr] {
			continue
		}

		if err := u.table.DeleteDestination(want.ServiceKey, d.Addr); err != nil {
			return fmt.Errorf("server %s: %w", d.Addr, err)
		}
	}

	return nil
}

// putServer edits a real server, or adds it if actual is nil, and returns it as the table now holds
// it. After a failed edit that is the old server; after a failed add it is nil.
func putServer(t Table, key lvs.ServiceKey, actual *lvs.Destination, want lvs.Destination) (*lvs.Destination, error) {
	if actual == nil {
		if err := t.AddDestination(key, want); err != nil {
			return nil, err
		}
		return &want, nil
	}

	if sameServer(actual, &want) {
		return &want, nil
	}

	if err := t.EditDestination(key, want); err != nil {
		return actual, err
	}

	return &want, nil
}

// byAddress indexes a service's servers, which may be too many for a linear search.
func byAddress(servers []lvs.Destination) map[destinationAddr]*lvs.Destination {
	index := make(map[destinationAddr]*lvs.Destination, len(servers))
	for i := range servers {
		index[servers[i].Addr] = &servers[i]
	}
	return index
}

func setOf(servers []destinationAddr) map[destinationAddr]bool {
	set := make(map[destinationAddr]bool, len(servers))
	for _, addr := range servers {
		set[addr] = true
	}
	return set
}
