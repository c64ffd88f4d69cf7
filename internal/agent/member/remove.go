package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// How long etcd may hold up each step of a forced removal.
const (
	unseatTimeout = 30 * time.Second
	revokeTimeout = 10 * time.Second
)

// confirmTimeout outlasts a round of followRoster.
const confirmTimeout = 2 * seldom

// Remove takes another machine out of etcd and the roster, and revokes it. It runs on a director.
func Remove(ctx context.Context, s *cluster.Session, m cluster.Machine) error {
	if err := unseat(ctx, s, m); err != nil {
		return err
	}

	return retry(ctx, func() error {
		_, err := s.ChangeRoster(ctx, func(r *cluster.Roster) error {
			r.Remove(m.ID)
			return nil
		})
		return err
	})
}

// ForceRemove is Remove for a machine that may control etcd. It revokes the machine even if etcd
// fails, and returns that failure as skipped. The cluster may then have no quorum.
func ForceRemove(ctx context.Context, s *cluster.Session, m cluster.Machine) (skipped, err error) {
	unseating, cancel := context.WithTimeout(ctx, unseatTimeout)
	defer cancel()

	skipped = unseat(unseating, s, m)
	revoking, cancel := context.WithTimeout(ctx, revokeTimeout)
	defer cancel()

	offline, err := s.Revoke(revoking, m.ID)
	return cmp.Or(skipped, offline), err
}

// unseat makes a backup, and takes a voter out of etcd. That comes before its revocation: once the
// roster lacks a voter, the others refuse it, and they may need its vote for this.
func unseat(ctx context.Context, s *cluster.Session, m cluster.Machine) error {
	if !s.Self().Has(cluster.Director) {
		return cluster.ErrNotDirector
	}

	c, err := census.Read(ctx, s)
	if err != nil {
		return err
	}

	if _, err := BackUp(ctx, s, BeforeChange); errors.Is(err, store.ErrUnavailable) {
		return err // other errors, such as a full disk, must not hold up a revocation
	}

	if _, seated := c.Seat(m); seated && len(c.Members) == 1 {
		return fmt.Errorf("%s is the only voter: run drover cluster leave there", m.Name)
	}

	err = retry(ctx, func() error {
		seat, seated := c.Seat(m)
		if !seated {
			return nil
		}

		err := s.Etcd().Remove(ctx, seat.ID)
		if members, errList := s.Etcd().Members(ctx); errList == nil {
			c.Members = members
		}

		return err
	})
	if err != nil {
		return fmt.Errorf("etcd can't do without %s: %w; first start or remove the voters that are away", m.Name, err)
	}

	return nil
}

// Unconfirmed asks every other member whether it has revoked the ID, and returns the names of the members that don't
// confirm it. It waits for the members that answer, and does not use etcd.
func Unconfirmed(ctx context.Context, s *cluster.Session, id string) []string {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()

	machines := s.Roster().Machines
	names := make([]string, len(machines))
	var asking sync.WaitGroup
	for i, m := range machines {
		asking.Go(func() {
			if m.ID != s.Self().ID && !confirms(ctx, s, m, id) {
				names[i] = m.Name
			}
		})
	}

	asking.Wait()
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func confirms(ctx context.Context, s *cluster.Session, m cluster.Machine, id string) bool {
	for again := true; again; again = sleep.For(ctx, quickly) == nil {
		var raw []byte
		if callMember(ctx, s, m, "/v1/roster", []byte{}, &raw) != nil {
			break
		}

		var r cluster.Roster
		v, err := signed.Parse(raw)
		if err == nil && json.Unmarshal(v.Payload, &r) == nil && slices.Contains(r.Revoked, id) {
			return true
		}
	}

	return false
}
