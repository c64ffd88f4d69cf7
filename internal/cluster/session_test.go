package cluster_test

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("%s: got error %v, want %v", what, got, want)
	}
}

// wantText checks that the error contains want. An empty want stands for no error.
func wantText(t *testing.T, what string, got error, want string) {
	t.Helper()
	if (got == nil) != (want == "") || got != nil && !strings.Contains(got.Error(), want) {
		t.Errorf("%s: got error %v, want %q", what, got, want)
	}
}

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateErrors()); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

var founder = cluster.Machine{Name: "d1", Address: netip.MustParseAddrPort("192.0.2.1:7420"), Roles: []cluster.Role{cluster.Director}}

// found returns the folder of a new cluster's only member.
func found(t *testing.T, endpoints ...string) string {
	t.Helper()
	folder := t.TempDir()
	must.NoError(t, cluster.Init(folder, founder, func(r *cluster.Roster) { r.Endpoints = endpoints }))
	return folder
}

func TestSourceRunsWhileJoined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := cluster.Source{Folder: found(t)}
		runs := 0
		wantEqual(t, "Joined", source.Joined(), true)
		source.Await = func(_ context.Context, folder string) (*cluster.Session, error) {
			return cluster.OpenOn(folder, memory.New().Client())
		}

		leave := func(ctx context.Context, s *cluster.Session) error {
			runs++
			must.NoError(t, cluster.Wipe(s.Folder()))
			<-ctx.Done()
			return nil
		}

		wantError(t, "the error of Await", source.While(t.Context(), leave), cluster.ErrNotMember)
		wantEqual(t, "Joined after leaving", source.Joined(), false)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		wantError(t, "waiting to join", cluster.Source{Folder: source.Folder}.While(ctx, leave), nil)
		wantEqual(t, "runs", runs, 1)
	})
}

func TestDamagedFolderIsStillJoined(t *testing.T) {
	for _, row := range []struct{ name, file, content, want string }{
		{"no keys", "identity.json", `{"id":"m-1"}`, "identity.json is damaged"},
		{"a newer format", "identity.json", `{"format":2}`, "a newer Drover"},
		{"an empty CA", "ca.pem", "", "ca.pem is damaged"},
		{"an empty roster", "documents/roster", "", "roster is damaged"},
	} {
		folder := found(t)
		must.NoError(t, os.WriteFile(filepath.Join(folder, row.file), []byte(row.content), 0o600))
		_, err := cluster.OpenOn(folder, memory.New().Client())
		wantText(t, row.name, err, row.want)
		wantEqual(t, row.name+": Joined", cluster.Source{Folder: folder}.Joined(), true)
	}
}

func TestStatements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		rs1 := c.Add("rs1", cluster.Server)
		rs2 := c.Add("rs2", cluster.Server)
		statement := rs2.Sign("a", []byte("one\ntwo"))
		if m, data, err := rs1.Verify("a", statement); err != nil || m.Name != "rs2" || string(data) != "one\ntwo" {
			t.Fatalf("Verify = %s, %q, %v", m.Name, data, err)
		}

		for what, bad := range map[string][]byte{
			"another key":                  rs2.Sign("b", nil),
			"changed data":                 append(rs2.Sign("a", nil), 'x'),
			"another author":               append([]byte(rs1.Self().ID), statement[len(rs2.Self().ID):]...),
			"another cluster":              clustertest.New(t).Director().Sign("a", nil),
			"nothing":                      nil,
			"data after a valid statement": append(slices.Clone(statement), 'x'),
		} {
			for range 2 { // it remembers signatures
				if _, _, err := rs1.Verify("a", bad); err == nil {
					t.Errorf("Verify accepts %s", what)
				}
			}
		}

		c.Remove(rs2)
		_, _, err := rs1.Verify("a", statement)
		wantError(t, "a removed author", err, cluster.ErrRevoked)
		<-rs2.Done()
		_, err = cluster.Open(rs2.Folder())
		wantError(t, "Open after the removal", err, cluster.ErrRemoved)
	})
}
