package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/voter"
)

const (
	maxOperations = 8         // in one transaction
	maxWrite      = 128 << 10 // bytes of a key and its value, apart from documents
)

// A write is a put, or a deletion if put is nil.
type write struct {
	key string
	put *pb.PutRequest
}

func (p *Policy) checkTxn(ctx context.Context, c caller, data voter.Data, t *pb.TxnRequest) error {
	writes, err := c.writesOf(t)
	if err != nil || c.Has(cluster.Director) {
		return err
	}

	stored := map[item]int{}
	for _, w := range writes {
		right := c.rightTo(w.key)
		if !right.allows(w) {
			return fmt.Errorf("the role of %s %w to %.100q", c.Name, store.ErrForbidden, w.key)
		}

		switch right {
		case own:
		case claim:
			err = p.checkClaim(ctx, c, data, t, w, writes)
		default:
			err = p.checkOverwrite(ctx, c, data, t, w)
		}
		if err != nil {
			return err
		}

		if w.put != nil && right != document {
			stored[item{key: w.key}] = w.size()
		}
	}

	return p.quotaOf(c.ID).charge(ctx, data, proto.Size(t), stored)
}

func (w write) size() int { return len(w.key) + len(w.put.GetValue()) }

func (r right) allows(w write) bool {
	if r == document {
		return w.put != nil && w.put.GetLease() == 0
	}
	leaseFits := r != leased || w.put == nil || w.put.GetLease() != 0
	return r != none && w.size() <= maxWrite && leaseFits
}

// writesOf returns the writes of t. It fails unless t has the form of a store.Txn, with reads and
// leases that c may use.
func (c caller) writesOf(t *pb.TxnRequest) (writes []write, err error) {
	if len(t.GetFailure()) > 0 || len(t.GetSuccess()) > maxOperations {
		return nil, errUnused
	}

	for _, condition := range t.GetCompare() {
		if condition.GetTarget() != pb.Compare_MOD ||
			condition.GetResult() != pb.Compare_EQUAL ||
			len(condition.GetRangeEnd()) > 0 {
			return nil, errUnused
		}

		if err := c.checkRead(condition.GetKey(), nil); err != nil {
			return nil, err
		}
	}

	for _, op := range t.GetSuccess() {
		read := op.GetRequestRange()
		put := op.GetRequestPut()
		remove := op.GetRequestDeleteRange()
		switch {
		case read != nil:
			err = c.checkRead(read.GetKey(), read.GetRangeEnd())
		case put != nil && !put.GetIgnoreLease() && !put.GetIgnoreValue():
			writes = append(writes, write{string(put.GetKey()), put})
			err = c.checkLease(put.GetLease())
		case remove != nil && len(remove.GetRangeEnd()) == 0:
			writes = append(writes, write{key: string(remove.GetKey())})
		default:
			err = errUnused
		}

		if err != nil {
			return nil, err
		}
	}

	return writes, nil
}

// checkClaim checks w, which is one of t's writes. A claim has no lease, so it belongs to the owner of its entry.
func (p *Policy) checkClaim(ctx context.Context, c caller, data voter.Data, t *pb.TxnRequest, w write, writes []write) error {
	entry := strings.TrimSuffix(w.key, store.ClaimSuffix)
	checkedAnyway := slices.ContainsFunc(writes, func(other write) bool { return other.key == entry })
	if checkedAnyway {
		return nil
	}

	return p.checkOverwrite(ctx, c, data, t, write{key: entry})
}

// checkOverwrite checks w against the value that it replaces. It makes t depend on that value, so
// that no other write can come between the check and the commit.
func (p *Policy) checkOverwrite(ctx context.Context, c caller, data voter.Data, t *pb.TxnRequest, w write) error {
	name, isDocument := strings.CutPrefix(w.key, documents)
	at := slices.IndexFunc(t.Compare, func(c *pb.Compare) bool { return string(c.GetKey()) == w.key })
	if at >= 0 && t.Compare[at].GetModRevision() == 0 && !isDocument { // the key is new, as each lock's key is
		return nil
	}

	old, err := data.Get(ctx, w.key)
	if err != nil {
		return err
	}

	t.Compare = append(t.Compare, &pb.Compare{
		Key:         []byte(w.key),
		Target:      pb.Compare_MOD,
		Result:      pb.Compare_EQUAL,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: old.GetModRevision()},
	})
	switch {
	case at >= 0 && t.Compare[at].GetModRevision() != old.GetModRevision():
		return nil // one of the two conditions fails, and the caller learns that it has lost a race
	case isDocument:
		return p.session.CheckRepair(name, old.GetValue(), w.put.GetValue())
	}

	return c.checkLease(old.GetLease())
}
