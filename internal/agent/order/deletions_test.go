package order

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

type endedPauses []wire.Deletions

func (e *endedPauses) EndPause(_ context.Context, d wire.Deletions, _ *progress.Meter) error {
	*e = append(*e, d)
	return nil
}

func TestDeletionsNeedAPauseAndPermission(t *testing.T) {
	var ended endedPauses
	m := &Machine{Allowed: []wire.Kind{wire.KindFilesHeal}, Trees: &ended}
	m.Files.Trees = []wire.TreeStatus{
		{Name: "paused", ReplicaStatus: wire.ReplicaStatus{Paused: "4 of 9"}},
		{Name: "unmounted", ReplicaStatus: wire.ReplicaStatus{Paused: "4 of 9", Problem: "a mount is missing"}},
		{Name: "healthy"},
	}

	for _, row := range []struct {
		order wire.Deletions
		role  control.Role
		want  string
	}{
		{wire.Deletions{Tree: "paused"}, control.Administrator, "<nil>"},
		{wire.Deletions{Tree: "paused"}, control.Operator, "expected a user with the role"},
		{wire.Deletions{Tree: "paused", Confirm: true}, control.Administrator, "allow files_confirm"},
		{wire.Deletions{Tree: "unmounted"}, control.Administrator, "no deletions are paused"},
		{wire.Deletions{Tree: "healthy"}, control.Administrator, "no deletions are paused"},
		{wire.Deletions{}, control.Administrator, "expected the name of a tree"},
	} {
		q := wire.Request{Order: wire.Order{Deletions: &row.order}, Caller: control.Caller{Name: "ann", Role: row.role}}
		err := m.Admit(q)
		if err == nil {
			_, err = m.Do(t.Context(), q.Order, &progress.Meter{})
		}
		if !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%+v: got %v, want %q", row.order, err, row.want)
		}
	}

	if got := fmt.Sprint(ended); got != "[{paused false}]" {
		t.Errorf("file sync got %s", got)
	}
}
