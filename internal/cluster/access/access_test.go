package access

import (
	"context"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

type fakeData struct {
	values map[string]*mvccpb.KeyValue
	leases map[int64]bool
	full   bool
	err    error
}

func (d *fakeData) Get(_ context.Context, key string) (*mvccpb.KeyValue, error) {
	return d.values[key], d.err
}

func (d *fakeData) NearlyFull() bool { return d.full }

func (d *fakeData) Contents(context.Context) (map[string]bool, map[int64]bool, error) {
	keys := map[string]bool{}
	for key := range d.values {
		keys[key] = true
	}
	return keys, d.leases, d.err
}

const all = "director server database proxy witness"

// A site has one machine of each role, named after it. The director and the witness vote.
type site struct {
	*clustertest.Cluster
	fakeData
	t      *testing.T
	policy *Policy
	ids    map[string]string
}

func newSite(t *testing.T) *site {
	s := &site{Cluster: clustertest.New(t), t: t, ids: map[string]string{}}
	for role := range strings.FieldsSeq(all) {
		s.ids[role] = s.Add(role, cluster.Role(role)).Self().ID
	}

	s.Change(func(r *cluster.Roster) { r.Machines[4].Voter = true })
	s.policy = New(s.Director())
	s.values = map[string]*mvccpb.KeyValue{}

	return s
}

func (s *site) lease(role string) int64 { return int64(etcd.NewLeaseID(s.ids[role])) }

// allows fails unless exactly these roles may send each request.
func (s *site) allows(want string, requests ...any) {
	s.t.Helper()

	for _, request := range requests {
		var got []string
		for role := range strings.FieldsSeq(all) {
			if s.policy.Check(s.t.Context(), s.ids[role], s, request) == nil {
				got = append(got, role)
			}
		}

		if strings.Join(got, " ") != want {
			s.t.Errorf("%T %.150s: allowed for %v, want [%s]", request, fmt.Sprint(request), got, want)
		}
	}
}

func putOf(r *pb.PutRequest) *pb.TxnRequest {
	return &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: r}}}}
}

func put(key string, lease int64, value ...byte) *pb.TxnRequest {
	return putOf(&pb.PutRequest{Key: []byte(key), Lease: lease, Value: value})
}

func del(key, end string) *pb.TxnRequest {
	r := &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}}}
}

func when(key string, version int64, t *pb.TxnRequest) *pb.TxnRequest {
	t.Compare = append(t.Compare, &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: version}})
	return t
}

// reads returns all forms of reading a range.
func reads(key, end string) []any {
	r := &pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return []any{
		r, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: r}}}},
		&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: r.Key, RangeEnd: r.RangeEnd}}},
	}
}

func TestCallsByRole(t *testing.T) {
	s := newSite(t)
	s.allows(all, &pb.StatusRequest{}, &pb.MemberListRequest{})
	s.allows("director", &pb.MemberAddRequest{}, &pb.MemberPromoteRequest{}, &pb.MemberRemoveRequest{})
	s.allows("director witness", &pb.SnapshotRequest{})
	s.allows("", &pb.AuthEnableRequest{}, &pb.AuthUserAddRequest{}, &pb.AlarmRequest{}, &pb.CompactionRequest{}, &pb.DefragmentRequest{},
		&pb.MoveLeaderRequest{}, &pb.DowngradeRequest{}, &pb.MemberUpdateRequest{}, &pb.PutRequest{}, &pb.DeleteRangeRequest{},
		&pb.LeaseLeasesRequest{}, &pb.LeaseTimeToLiveRequest{}, &pb.WatchRequest{})

	const key = "files/www/moved"
	long := put(key, 0)
	for len(long.Success) < maxOperations {
		long.Success = append(long.Success, long.Success[0])
	}
	s.allows(all, long)
	s.allows("", del(key, "z"), &pb.TxnRequest{Failure: long.Success[:1]}, &pb.TxnRequest{Success: append(long.Success, long.Success[0])},
		&pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: put(key, 0)}}}},
		putOf(&pb.PutRequest{Key: []byte(key), IgnoreLease: true}), putOf(&pb.PutRequest{Key: []byte(key), IgnoreValue: true}))
	for _, c := range []*pb.Compare{{Target: pb.Compare_VALUE}, {Target: pb.Compare_MOD, Result: pb.Compare_GREATER}, {Target: pb.Compare_MOD, RangeEnd: []byte{0}}} {
		s.allows("", &pb.TxnRequest{Compare: []*pb.Compare{c}})
	}

	s.Change(func(r *cluster.Roster) {
		r.Machines[1].Name = s.ids["proxy"]
		r.Remove(s.ids["proxy"])
	})
	s.allows("director server database witness", &pb.StatusRequest{})
	s.allows("director witness", &pb.SnapshotRequest{})
	s.Change(func(r *cluster.Roster) { r.Remove(s.ids["database"]) })
	s.allows("director server witness", &pb.SnapshotRequest{})
	s.allows("director server", put("mariadb/g/motion", 0))
}

func TestKeysByRole(t *testing.T) {
	s := newSite(t)
	for prefix, roles := range map[string]string{"member/present/": all, "mariadb/g/vote/": all, "discover/": "server database proxy", "secret/a.key/": "database proxy"} {
		for _, role := range strings.Fields(all)[1:] {
			key := prefix + s.ids[role]
			want := "director"
			if strings.Contains(roles, role) {
				want += " " + role
			}
			s.allows(want, put(key, 0), del(key, ""))
		}
	}

	s.allows(all, put("lock/job/1", 1), del("lock/job/1", ""), put("files/www/origin/1", 1), put("lock/a/b", 1, make([]byte, maxWrite-8)...))
	s.allows("director database", put("mariadb/g/motion", 0), put("mariadb/g/lease", 1), put("mariadb/g/recent/5", 1), del("mariadb/g/recent/5", ""))
	s.allows("director", put("other", 0), put("config/report/"+s.ids["server"], 0), put("lock/job/1", 0), put("lock/a/b", 1, make([]byte, maxWrite-7)...))

	offer := "secret/a.key/" + s.ids["proxy"]
	s.allows("director proxy", append(reads(offer, ""), when(offer, 1, &pb.TxnRequest{}))...)

	for _, r := range [][2]string{{"doc/", "doc0"}, {"probe", ""}, {"a", "config/"}, {"secret0", "\x00"}} {
		s.allows(all, reads(r[0], r[1])...)
	}

	for _, r := range [][2]string{{"\x00", "\x00"}, {"doc/", "z"}, {"config/", "config0"}, {offer, "secret0"}} {
		s.allows("director", reads(r[0], r[1])...)
	}
}

func TestLeasesHaveOwners(t *testing.T) {
	s := newSite(t)
	uses := func(id int64) []any {
		return []any{&pb.LeaseGrantRequest{ID: id, TTL: 60}, &pb.LeaseKeepAliveRequest{ID: id}, &pb.LeaseRevokeRequest{ID: id}, put("lock/a/1", id)}
	}
	s.allows("server", uses(s.lease("server"))...)
	s.allows("director", uses(s.lease("director"))...)
	s.allows(all, uses(1)...) // as Drover 0.3.0 grants them
	s.allows("director database", &pb.LeaseGrantRequest{ID: 1, TTL: 61}, &pb.LeaseGrantRequest{ID: 1, TTL: 604800})
	s.allows("", &pb.LeaseGrantRequest{TTL: 1}, &pb.LeaseGrantRequest{ID: 1, TTL: 604801})

	const key = "lock/job/1"
	s.values[key] = &mvccpb.KeyValue{Lease: s.lease("server"), ModRevision: 7}
	s.allows("director server", del(key, ""), put(key, 1), when(key, 7, del(key, "")), when("lock/b/1", 0, del(key, "")))
	guess := when(key, 8, del(key, ""))
	s.allows(all, guess)
	if len(guess.Compare) < 2 || guess.Compare[1].GetModRevision() != 7 {
		t.Errorf("%v could delete a value that was not checked", guess)
	}
	s.err = store.ErrUnavailable
	s.allows("director", del(key, ""))
	s.allows(all, when(key, 0, put(key, 1)))
}

func TestClaimBelongsToOwnerOfEntry(t *testing.T) {
	const entry, claim = "lock/job/1", "lock/job/1" + store.ClaimSuffix
	s := newSite(t)
	s.allows(all, put(claim, 0), del(claim, ""))
	s.allows("director", put("files/www/origin/1"+store.ClaimSuffix, 0))

	release := del(claim, "")
	release.Success = append(release.Success, del(entry, "").Success...)

	s.values[entry] = &mvccpb.KeyValue{Lease: s.lease("server"), ModRevision: 7}
	s.allows("director server", put(claim, 0), del(claim, ""), release)

	// A sweeper that has lost a race gets a failed condition, and no refusal.
	s.allows(all, when(entry, 0, del(claim, "")))
}
