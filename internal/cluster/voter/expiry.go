package voter

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"path"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// An expiryFilter keeps a former leader from expiring leases. Only the locks of Drover 0.4.0 and earlier need that,
// because they have no delay.
//
// A leader that wakes from a freeze finds that all leases have run out, although the next leader has renewed them. It
// revokes them, and raft forwards that to the next leader. etcd's check (its issue 15247) misses this, because raft's
// ticker wakes up too. A real leader forwards nothing, so a forwarded revocation counts only if a client asked for it.
//
// etcd has no hook for proposals. The filter reads the peers' protocol, which is the same across etcd's versions.
type expiryFilter struct {
	needed func() bool // if not, the filter changes no message
	calls  sync.Map    // its keys are the *pb.LeaseRevokeRequest that clients are waiting for
}

// track is a gRPC interceptor that notes a client's revocation while it runs.
func (f *expiryFilter) track(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if _, ok := request.(*pb.LeaseRevokeRequest); ok {
		f.calls.Store(request, nil)
		defer f.calls.Delete(request)
	}
	return handle(ctx, request)
}

func (f *expiryFilter) requested(id int64) bool {
	for request := range f.calls.Range {
		if request.(*pb.LeaseRevokeRequest).GetID() == id {
			return true
		}
	}
	return false
}

// wrap filters both of raft's ways. A voter sends its messages as the response to a peer's long
// GET. While that stream is down, it posts each one.
func (f *expiryFilter) wrap(peers http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case path.Dir(r.URL.Path) == rafthttp.RaftStreamPrefix+"/message":
			w = &messageStream{ResponseWriter: w, Flusher: w.(http.Flusher), edit: f.cancelExpiry}

		case r.URL.Path == rafthttp.RaftPrefix && f.needed():
			data, err := io.ReadAll(r.Body)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}

			// Only the sender knows whether a client asked. Raft may lose any proposal, and the
			// client asks the next voter.
			if m, _ := parseRevocation(data); m != nil {
				w.WriteHeader(http.StatusNoContent)
				return
			}

			r.Body = io.NopCloser(bytes.NewReader(data))
		}

		peers.ServeHTTP(w, r)
	})
}

// cancelExpiry makes an expiry name no lease, and returns other messages as they are. If it dropped
// the message, etcd would wait 7 seconds before it sends the next expiries, and might lead again by
// then.
func (f *expiryFilter) cancelExpiry(data []byte) (_ []byte, err error) {
	// A stream outlasts an upgrade, so the need is checked for each message.
	if !f.needed() {
		return data, nil
	}

	m, request := parseRevocation(data)
	if m == nil || f.requested(request.GetLeaseRevoke().GetID()) {
		return data, nil
	}

	request.LeaseRevoke.ID = int64(lease.NoLease)
	if m.Entries[0].Data, err = proto.Marshal(request); err != nil {
		return nil, err
	}

	return proto.Marshal(m)
}

// parseRevocation returns nil unless the message proposes to revoke a lease. etcd proposes one entry at a time.
func parseRevocation(data []byte) (*raftpb.Message, *pb.InternalRaftRequest) {
	m := new(raftpb.Message)
	request := new(pb.InternalRaftRequest)

	if proto.Unmarshal(data, m) != nil || m.GetType() != raftpb.MsgProp || len(m.GetEntries()) != 1 {
		return nil, nil
	}

	entry := m.GetEntries()[0]
	if entry.GetType() != raftpb.EntryNormal ||
		proto.Unmarshal(entry.GetData(), request) != nil ||
		request.GetLeaseRevoke() == nil {
		return nil, nil
	}

	return m, request
}

// lengthSize is the size of the length that comes before each message of a stream.
const lengthSize = 8

// A messageStream is a response that edits each of raft's messages in it.
type messageStream struct {
	http.ResponseWriter
	http.Flusher
	edit func([]byte) ([]byte, error)

	refused bool // the body is an error's text
	pending bytes.Buffer
}

func (s *messageStream) WriteHeader(status int) {
	s.refused = status != http.StatusOK
	s.ResponseWriter.WriteHeader(status)
}

func (s *messageStream) Write(p []byte) (int, error) {
	if s.refused {
		return s.ResponseWriter.Write(p)
	}

	s.pending.Write(p)

	for s.pending.Len() >= lengthSize {
		size := lengthSize + int(binary.BigEndian.Uint64(s.pending.Bytes()))
		if s.pending.Len() < size {
			break
		}

		data, err := s.edit(s.pending.Next(size)[lengthSize:])
		if err != nil {
			return 0, err
		}

		if _, err := s.ResponseWriter.Write(append(binary.BigEndian.AppendUint64(nil, uint64(len(data))), data...)); err != nil {
			return 0, err
		}
	}

	return len(p), nil
}
