package datapath

import (
	"cmp"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

// Services returns all services with their servers, in the order in which they were added. Readers take no lock, so it
// retries if a transaction commits meanwhile.
func (t *Table) Services() ([]lvs.ServiceState, error) {
	for {
		epoch := t.epoch()
		states, err := t.servicesOf(epoch)
		finishReads()
		if err != nil || t.epoch() == epoch {
			return states, err
		}
	}
}

func (t *Table) servicesOf(epoch uint32) ([]lvs.ServiceState, error) {
	rows, err := t.serviceRows(epoch)
	if err := cmp.Or(err, t.followGrowth()); err != nil {
		return nil, err
	}

	slices.SortFunc(rows, func(a, b serviceRow) int { return cmp.Compare(a.value.Created, b.value.Created) })

	states := make([]lvs.ServiceState, 0, len(rows))
	for i, r := range rows {
		if i%serviceBatch == 0 && t.epoch() != epoch {
			return nil, nil
		}

		state, err := t.state(r.key, r.value)
		if errors.Is(err, lvs.ErrNoService) {
			continue // deleted meanwhile
		}
		if err != nil {
			return nil, err
		}

		states = append(states, state)
	}

	return states, nil
}

// Service returns one service with its servers, or lvs.ErrNoService.
func (t *Table) Service(k lvs.ServiceKey) (lvs.ServiceState, error) {
	key, s, err := t.find(k)
	if err != nil {
		return lvs.ServiceState{}, err
	}
	return t.state(key, s)
}

// LacksService reports whether a service is known not to exist. It costs one lookup, however many servers the service has.
func (t *Table) LacksService(k lvs.ServiceKey) bool {
	_, found, err := t.lookUp(keyOf(k))
	return err == nil && !found
}

// find looks up an active service, and returns lvs.ErrNoService if there is none. It also returns
// the service's map key, with 0 as the epoch (the version of the service table).
func (t *Table) find(k lvs.ServiceKey) (directorServiceKey, directorService, error) {
	key := keyOf(k)
	s, found, err := t.lookUp(key)
	if err == nil && !found {
		err = lvs.ErrNoService
	}
	return key, s, cmp.Or(err, t.followGrowth())
}

// state reads a service with its servers. Readers take no lock, so it retries if a writer replaced the server list
// meanwhile: the old list's memory may have been reused.
func (t *Table) state(key directorServiceKey, s directorService) (lvs.ServiceState, error) {
	for {
		state, err := t.stateOf(key, s)
		if err != nil {
			return state, err
		}

		_, now, err := t.find(keyFrom(key))
		if err != nil {
			return state, err
		}

		unchanged := now.Block == s.Block && now.Id == s.Id && now.Locals == s.Locals
		if unchanged {
			return state, nil
		}

		s = now
	}
}

func (t *Table) stateOf(key directorServiceKey, s directorService) (lvs.ServiceState, error) {
	state := lvs.ServiceState{Service: serviceFrom(key, s)}
	state.Local = t.localAddresses(s.Locals)

	counted := s.Carried
	var rates directorStats
	for _, e := range t.list(s.Block) {
		own, err := t.sumDest(e.slot())
		if err != nil {
			return lvs.ServiceState{}, err
		}

		counted = counted.plus(own)
		rates = rates.plus(t.destRates.at(e.slot()).Average)
		state.Destinations = append(state.Destinations, t.destination(e.slot(), s.Block, own))
	}

	state.Stats = counted.public()
	state.Stats.Rate = rates.rate()
	return state, nil
}

// checkService rejects a service that ip_vs would reject, or that the BPF programs don't support yet.
func checkService(s lvs.Service) error {
	if !schedule.Known(s.Scheduler) || s.PE != "" && s.PE != "sip" {
		return lvs.ErrNoScheduler
	}
	if s.Local.Len() > lvs.MaxLocalAddresses {
		return lvs.ErrMemory
	}
	if s.PE != "" {
		return &lvs.UnsupportedError{What: "persistence engines (--pe)"}
	}

	return nil
}
