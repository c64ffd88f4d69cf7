package etcd

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

// healthTimeout bounds the wait for one member's status.
const healthTimeout = 2 * time.Second

// A Member is one of etcd's servers.
type Member struct {
	ID      uint64
	Name    string         // empty until it has started
	Address netip.AddrPort // invalid if its peer URL has a host name
	Learner bool           // it receives the log, but does not vote
}

func membersOf(list []*pb.Member) []Member {
	var members []Member
	for _, m := range list {
		member := Member{ID: m.GetID(), Name: m.GetName(), Learner: m.GetIsLearner()}
		if urls := m.GetPeerURLs(); len(urls) > 0 {
			member.Address, _ = netip.ParseAddrPort(strings.TrimPrefix(urls[0], "https://"))
		}
		members = append(members, member)
	}

	return members
}

// Members lists etcd's servers. That proves a quorum, as a read does, so it needs etcd 3.5 or later.
func (c *Client) Members(ctx context.Context) ([]Member, error) {
	asked := time.Now()
	response, conn, err := hedged(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.MemberListResponse, error) {
		return pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
	})
	if err == nil {
		c.proved(conn, response.GetHeader(), asked)
	}

	return membersOf(response.GetMembers()), err
}

// AddLearner adds a server that does not vote yet. etcd takes one learner at a time. It refuses a change of members for
// 5 seconds after the last one, so callers try again.
func (c *Client) AddLearner(ctx context.Context, address netip.AddrPort) (id uint64, err error) {
	response, err := once(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.MemberAddResponse, error) {
		return pb.NewClusterClient(conn).MemberAdd(ctx, &pb.MemberAddRequest{
			PeerURLs:  []string{"https://" + address.String()},
			IsLearner: true,
		})
	})

	return response.GetMember().GetID(), err
}

// Promote lets a learner vote. It fails until the learner has caught up.
func (c *Client) Promote(ctx context.Context, id uint64) error {
	_, err := once(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.MemberPromoteResponse, error) {
		return pb.NewClusterClient(conn).MemberPromote(ctx, &pb.MemberPromoteRequest{ID: id})
	})
	return err
}

// Remove removes a server. etcd refuses if the rest would have no quorum.
func (c *Client) Remove(ctx context.Context, id uint64) error {
	_, err := once(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*pb.MemberRemoveResponse, error) {
		return pb.NewClusterClient(conn).MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id})
	})
	return err
}

// Snapshot writes etcd's whole database to w, in the format of etcdctl snapshot save.
func (c *Client) Snapshot(ctx context.Context, w io.Writer) error {
	from, err := c.probe(ctx, 0)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	stream, err := pb.NewMaintenanceClient(from.conn).Snapshot(ctx, &pb.SnapshotRequest{})
	for err == nil {
		var part *pb.SnapshotResponse
		part, err = stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			_, err = w.Write(part.GetBlob())
		}
	}

	return translate(err)
}

// Health is what one endpoint says about itself.
type Health struct {
	Endpoint  string
	Leader    bool     // it is the leader
	HasLeader bool     // it knows a leader
	Version   string   // of etcd
	Size      int64    // of its database, in bytes
	Index     uint64   // of the last entry that it has applied
	Alarms    []string // such as a full database
	Err       error    // it did not answer
}

// Health asks every endpoint for its status. It needs no quorum.
func (c *Client) Health(ctx context.Context) []Health {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()

	addresses := c.options.Endpoints()
	all := make([]Health, len(addresses))
	var asking sync.WaitGroup
	for i, address := range addresses {
		asking.Go(func() { all[i] = c.health(ctx, address) })
	}

	asking.Wait()
	return all
}

func (c *Client) health(ctx context.Context, address string) Health {
	c.mu.Lock()
	conn, err := c.connect(address)
	c.mu.Unlock()
	if err != nil {
		return Health{Endpoint: address, Err: err}
	}

	s, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return Health{Endpoint: address, Err: errors.New(status.Convert(err).Message())}
	}

	return Health{
		Endpoint:  address,
		Leader:    s.GetLeader() == s.GetHeader().GetMemberId(),
		HasLeader: s.GetLeader() != 0,
		Version:   s.GetVersion(),
		Size:      s.GetDbSize(),
		Index:     s.GetRaftAppliedIndex(),
		Alarms:    s.GetErrors(),
	}
}
