// Package access decides which of etcd's calls and keys a member may use. Each voter asks it about every request.
// See docs/design/cluster.md.
package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/voter"
)

// The longest leases, in seconds. A removed machine's locks end with them.
const (
	maxLease         = 60
	maxDatabaseLease = int64(168 * time.Hour / time.Second) // the longest period of failover_limit
)

var errUnused = errors.New("no member needs this request: use drover cluster")

// A Policy checks the requests to one voter. It is safe for concurrent use.
type Policy struct {
	session *cluster.Session

	mu     sync.Mutex
	quotas map[string]*quota // by machine ID
}

// New returns the policy of the voter that has this session.
func New(s *cluster.Session) *Policy { return &Policy{session: s, quotas: map[string]*quota{}} }

// A caller is the member that has sent a request.
type caller struct {
	cluster.Machine
	roster cluster.Roster
}

// Check returns nil if the member with this ID may send the request, by the current roster. It may delay a write, and
// add conditions to a transaction.
func (p *Policy) Check(ctx context.Context, id string, data voter.Data, request any) error {
	roster := p.session.Roster()
	m, _ := roster.Find(id)
	if m.ID != id { // Find also takes names
		return cluster.ErrStranger
	}

	c := caller{m, roster}
	switch r := request.(type) {
	case *pb.StatusRequest, *pb.MemberListRequest:
		return nil
	case *pb.RangeRequest:
		return c.checkRead(r.GetKey(), r.GetRangeEnd())
	case *pb.WatchRequest:
		if w := r.GetCreateRequest(); w != nil {
			return c.checkRead(w.GetKey(), w.GetRangeEnd())
		}
	case *pb.TxnRequest:
		return p.checkTxn(ctx, c, data, r)
	case *pb.LeaseGrantRequest:
		return p.checkGrant(ctx, c, data, r)
	case *pb.LeaseKeepAliveRequest:
		return c.checkLease(r.GetID())
	case *pb.LeaseRevokeRequest:
		return c.checkLease(r.GetID())
	case *pb.SnapshotRequest:
		return require(KeepsBackups(roster, m))
	case *pb.MemberAddRequest, *pb.MemberPromoteRequest, *pb.MemberRemoveRequest:
		return require(m.Has(cluster.Director))
	}

	return errUnused
}

// KeepsBackups reports whether a machine saves the state: voters and directors do, and all machines of a small cluster.
func KeepsBackups(r cluster.Roster, m cluster.Machine) bool {
	isSmall := len(r.Machines) <= 3
	return len(r.Endpoints) == 0 && (m.Voter || m.Has(cluster.Director) || isSmall)
}

func require(allowed bool) error {
	if !allowed {
		return errors.New("this machine's role does not allow that: run it on a director")
	}
	return nil
}

func (p *Policy) checkGrant(ctx context.Context, c caller, data voter.Data, r *pb.LeaseGrantRequest) error {
	tooLong := r.GetTTL() > maxDatabaseLease || r.GetTTL() > maxLease && !MayFailOver(c.roster, c.Machine)
	if r.GetID() == 0 || tooLong {
		return errUnused
	}

	if err := c.checkLease(r.GetID()); err != nil || c.Has(cluster.Director) {
		return err
	}

	return p.quotaOf(c.ID).charge(ctx, data, 0, map[item]int{{lease: r.GetID()}: 0})
}

// checkLease fails if the lease is another member's. The leases of Drover 0.3.0 and of removed machines have no owner.
func (c caller) checkLease(id int64) error {
	owns := func(m cluster.Machine) bool { return etcd.OwnsLease(m.ID, store.LeaseID(id)) }
	if id == 0 || owns(c.Machine) {
		return nil
	}

	if i := slices.IndexFunc(c.roster.Machines, owns); i >= 0 {
		return fmt.Errorf("the lease belongs to %s", c.roster.Machines[i].Name)
	}

	return nil
}
