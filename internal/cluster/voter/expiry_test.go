package voter

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/iotest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/drover-lvs/drover/test/must"
)

// Expire does what etcd does when a lease runs out by this voter's clock.
func (v *Voter) Expire(ctx context.Context, id int64) error {
	_, err := v.etcd.Server.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: id})
	return err
}

func raftMessage(t *testing.T, kind raftpb.MessageType, entry raftpb.EntryType, request *pb.InternalRaftRequest) []byte {
	t.Helper()
	data, err := proto.Marshal(request)
	must.NoError(t, err)
	data, err = proto.Marshal(&raftpb.Message{Type: &kind, Entries: []*raftpb.Entry{{Type: &entry, Data: data}}})
	must.NoError(t, err)
	return data
}

func revocation(t *testing.T, id int64) []byte {
	t.Helper()
	return raftMessage(t, raftpb.MsgProp, raftpb.EntryNormal, &pb.InternalRaftRequest{ID: 1, LeaseRevoke: &pb.LeaseRevokeRequest{ID: id}})
}

// otherMessages must pass unchanged.
func otherMessages(t *testing.T) [][]byte {
	t.Helper()

	revoke := &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 7}}
	return [][]byte{
		raftMessage(t, raftpb.MsgApp, raftpb.EntryNormal, revoke),
		raftMessage(t, raftpb.MsgProp, raftpb.EntryConfChange, revoke),
		raftMessage(t, raftpb.MsgProp, raftpb.EntryNormal, &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 7}}),
		[]byte("damaged"),
		{},
	}
}

func TestPostedRevocationIsDropped(t *testing.T) {
	var got [][]byte
	needed := true
	f := expiryFilter{needed: func() bool { return needed }}
	handler := f.wrap(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data, err := io.ReadAll(r.Body)
		must.NoError(t, err)
		got = append(got, data)
		w.WriteHeader(http.StatusNoContent)
	}))

	post := func(body io.Reader, want int) {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/raft", body))
		if w.Code != want {
			t.Errorf("got status %d, want %d", w.Code, want)
		}
	}

	for _, data := range append(otherMessages(t), revocation(t, 7)) {
		post(bytes.NewReader(data), http.StatusNoContent)
	}

	post(iotest.ErrReader(io.ErrUnexpectedEOF), http.StatusBadRequest)

	needed = false
	post(bytes.NewReader(revocation(t, 8)), http.StatusNoContent)

	if want := append(otherMessages(t), revocation(t, 8)); !slices.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("etcd got %x, want %x", got, want)
	}
}

func TestStreamCancelsExpiries(t *testing.T) {
	needed := true
	f := expiryFilter{needed: func() bool { return needed }}
	check := func(status int, sent, want []byte) {
		t.Helper()

		for _, size := range []int{1, len(sent)} {
			w := httptest.NewRecorder()
			f.wrap(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				for part := range slices.Chunk(sent, size) {
					_, err := io.Copy(w, bytes.NewReader(part))
					must.NoError(t, err)
				}
			})).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/raft/stream/message/1f", nil))

			if w.Code != status || !bytes.Equal(w.Body.Bytes(), want) {
				t.Errorf("in parts of %d bytes: got %d and %x, want %d and %x", size, w.Code, w.Body, status, want)
			}
		}
	}

	stream := func(a, b int64) (all []byte) {
		for _, data := range append([][]byte{revocation(t, a), revocation(t, b)}, otherMessages(t)...) {
			all = append(binary.BigEndian.AppendUint64(all, uint64(len(data))), data...)
		}
		return all
	}

	_, err := f.track(t.Context(), &pb.LeaseRevokeRequest{ID: 7}, nil, func(context.Context, any) (any, error) {
		check(http.StatusOK, stream(7, 8), stream(7, 0))
		return &pb.LeaseRevokeResponse{}, nil
	})
	must.NoError(t, err)
	check(http.StatusOK, stream(7, 8), stream(0, 0))
	check(http.StatusGone, []byte("removed member"), []byte("removed member"))

	needed = false
	check(http.StatusOK, stream(7, 8), stream(7, 8))
}
