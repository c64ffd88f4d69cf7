package access

import (
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

func TestMembersOnlyPutDocumentsBack(t *testing.T) {
	const key = "doc/roster"
	s := newSite(t)
	roster := s.Director().SignedRoster()
	s.allows(all, when(key, 0, put(key, 0, roster...)))
	s.allows("director", del(key, ""), put(key, 1, roster...), when(key, 0, put(key, 0, 'x')))
	s.values[key] = &mvccpb.KeyValue{Value: roster, ModRevision: 3}
	s.allows("director", put(key, 0, roster...)) // each director's write would lose against it
}
