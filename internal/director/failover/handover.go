package failover

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A mover carries out manual failovers between directors.
type mover struct {
	routers interface {
		Status() []vrrp.Status
		Yield(instance string, s vrrp.Handover, why string)
	}
}

// GiveUp hands a virtual router over to another director, and waits until that director has taken over. The
// handover lasts until the given time or, if that is zero, until TakeBack. After an error, this
// director resumes its normal role.
func (m mover) GiveUp(ctx context.Context, instance string, until time.Time, cause status.Cause) (*status.Move, error) {
	r, err := m.find(instance)
	if err != nil {
		return nil, err
	}
	if r.State != vrrp.Master {
		return nil, fmt.Errorf("%s is %s here: run this on the director that is MASTER", instance, r.State)
	}

	begin := time.Now()
	m.routers.Yield(instance, vrrp.Handover{Active: true, Until: until}, "given up by "+cause.By)

	// Only a MASTER sends adverts, so a new advert proves the takeover.
	r, err = m.waitUntil(ctx, instance, func(r *vrrp.Status) bool {
		return r.State != vrrp.Backup || r.LastAdvert.At.After(begin)
	})
	if err == nil && r.State == vrrp.Backup {
		return &status.Move{Instance: instance, Master: r.LastAdvert.Addr, Took: r.LastAdvert.At.Sub(begin)}, nil
	}

	m.routers.Yield(instance, vrrp.Handover{}, "taken back")
	if err == nil {
		err = fmt.Errorf("no other director has taken over %s: it is %s here again after %v",
			instance, r.State, time.Since(begin).Round(time.Millisecond))
	}

	return nil, err
}

// TakeBack cancels GiveUp, and waits until this director is MASTER again.
func (m mover) TakeBack(ctx context.Context, instance string, cause status.Cause) (*status.Move, error) {
	r, err := m.find(instance)
	switch {
	case err != nil:
		return nil, err
	case !r.Handover.Active:
		return nil, fmt.Errorf("%s was not moved from this director: there is nothing to take back", instance)
	case r.Settings.NoPreempt:
		return nil, fmt.Errorf("%s has nopreempt: run \"drover failover %[1]s\" on its MASTER instead", instance)
	}

	begin := time.Now()
	m.routers.Yield(instance, vrrp.Handover{}, "taken back by "+cause.By)

	r, err = m.waitUntil(ctx, instance, func(r *vrrp.Status) bool { return r.State != vrrp.Backup })
	if err == nil && r.State != vrrp.Master {
		err = fmt.Errorf("%s is %s", instance, r.State)
	}
	if err != nil {
		return nil, err
	}

	return &status.Move{Instance: instance, Master: r.Source, Took: time.Since(begin)}, nil
}

func (m mover) find(instance string) (*vrrp.Status, error) {
	all := m.routers.Status()
	i := slices.IndexFunc(all, func(r vrrp.Status) bool { return r.Name == instance })
	if i < 0 {
		return nil, fmt.Errorf("%s: %w", instance, status.ErrNoInstance)
	}
	return &all[i], nil
}

// A manual failover (a move) times out after the preempt delay, plus moveAdverts advert intervals,
// plus moveSlack for a busy host. Its progress is polled every movePollInterval.
const (
	moveAdverts      = 5
	moveSlack        = 5 * time.Second
	movePollInterval = 5 * time.Millisecond
)

// waitUntil polls a virtual router's status during a manual failover, until the function done
// returns true. It fails after the preempt delay, plus moveAdverts advert intervals, plus
// moveSlack.
func (m mover) waitUntil(ctx context.Context, instance string, done func(*vrrp.Status) bool) (*vrrp.Status, error) {
	ticker := time.NewTicker(movePollInterval)
	defer ticker.Stop()

	begin := time.Now()
	for {
		r, err := m.find(instance)
		if err != nil || done(r) {
			return r, err
		}

		limit := r.PreemptDelay + moveAdverts*r.Settings.Interval + moveSlack
		if time.Since(begin) > limit {
			return nil, fmt.Errorf("%s is still %s after %v", instance, r.State, limit)
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-ticker.C:
		}
	}
}
