package cluster_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)

		rs1 := c.Add("rs1", cluster.Server)
		seen := make(chan string, 100)
		go func() {
			defer close(seen)
			for d := range rs1.Follow(t.Context(), "config") {
				seen <- fmt.Sprintf("%d %s %s %t", d.Serial, d.Data, d.By, d.Err == nil)
			}
		}()

		synctest.Wait()
		write(t, d1, "config", "one")
		write(t, d1, "other", "x")
		c.Cut(rs1, true)
		write(t, d1, "config", "two")
		c.Cut(rs1, false)
		plant(t, c, "config", nil)
		must.NoError(t, cluster.Wipe(rs1.Folder()))

		var got []string
		for line := range seen {
			got = append(got, line)
		}

		// Between "one" while cut off and "two", it may or may not yield "two" with the old error.
		got = slices.Compact(slices.DeleteFunc(got, func(line string) bool { return line == "2 two d1 false" }))
		if want := []string{"0   true", "1 one d1 true", "1 one d1 false", "2 two d1 true"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}

		wantError(t, "after Wipe", rs1.Err(), cluster.ErrNotMember)
	})
}

func TestWritersDoNotOverwriteEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		d2 := c.Add("d2", cluster.Director)
		var writers sync.WaitGroup
		for _, s := range []*cluster.Session{d1, c.Reopen(d1), d2} {
			writers.Go(func() {
				for done := 0; done < 4; {
					d, err := s.Read(t.Context(), "count")
					if err == nil {
						_, err = s.Write(t.Context(), "count", append(d.Data, 'x'), d)
					}
					if err == nil {
						done++
					} else if !errors.Is(err, store.ErrChanged) {
						t.Error(err)
						return
					}
				}
			})
		}

		writers.Wait()
		wantDocument(t, d2, "count", "xxxxxxxxxxxx", nil)
	})
}

func TestEncryptionFollowsMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		witness := c.Add("w", cluster.Witness)

		write(t, d1, "password", "swordfish", cluster.Server)
		wantDocument(t, witness, "password", "", cluster.ErrNotReader)
		wantDocument(t, rs1, "ca", "", cluster.ErrNotReader)
		wantDocument(t, c.Add("rs2", cluster.Server), "password", "swordfish", nil)
		c.Remove(rs1)

		parts := bytes.SplitN(raw(t, d1, "password"), []byte("\n"), 3)
		_, err := rs1.Decrypt(parts[2])
		wantError(t, "a removed reader", err, cluster.ErrNotReader)
		if data, err := d1.Decrypt(parts[2]); err != nil || bytes.Contains(parts[2], data) {
			t.Errorf("the store has it in the clear, or the director can't read it: %v", err)
		}
	})
}

func TestUnknownFieldsStay(t *testing.T) {
	var r cluster.Roster
	must.NoError(t, json.Unmarshal([]byte(`{"machines":[{"id":"m-1","zone":"a"}],"paused":true,"racks":[1,2]}`), &r))
	r.Paused = false

	data, err := json.Marshal(r)
	must.NoError(t, err)
	if !bytes.Contains(data, []byte(`"zone":"a"`)) || !bytes.Contains(data, []byte(`"racks":[1,2]`)) || bytes.Contains(data, []byte("paused")) {
		t.Errorf("got %s", data)
	}
}

// The sample's keys belong to no real cluster.
func TestOpensFolderOfVersion1(t *testing.T) {
	folder := t.TempDir()
	must.NoError(t, os.CopyFS(folder, os.DirFS("testdata/folder-1")))
	s := openOn(t, folder, memory.New())
	must.NoError(t, s.Repair(t.Context()))
	wantDocument(t, s, "secret/sample", "kept", nil)
	if r := s.Roster(); s.Self().Name != "d1" || len(r.Machines) != 2 || len(r.Revoked) != 1 {
		t.Errorf("got %+v", r)
	}

	_, err := s.ChangeRoster(t.Context(), pause)
	must.NoError(t, err)
	certificate, err := s.Issue(s.Self().ID)
	must.NoError(t, err)
	must.NoError(t, s.Install(certificate))
}

func TestWriteLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d1, err := cluster.OpenOn(found(t), &lagging{Store: memory.New().Client()})
		must.NoError(t, err)
		defer d1.Close()

		for i := range 98 { // besides the roster and the CA's key
			write(t, d1, fmt.Sprint(i), "x")
		}

		for _, row := range []struct {
			name, document string
			size           int
			previous       cluster.Document
			want           string
		}{
			{"the roster", "roster", 1, cluster.Document{Serial: 1}, "belongs to the cluster"},
			{"the CA's key", "ca", 1, cluster.Document{Serial: 1}, "belongs to the cluster"},
			{"a bad name", "../x", 1, cluster.Document{}, "expected a name"},
			{"one too many", "98", 1, cluster.Document{}, "at most 100 documents"},
			{"an older serial", "0", 1, cluster.Document{}, "in the meantime"},
			{"another era", "0", 1, cluster.Document{Serial: 1, Era: 1}, "in the meantime"},
			{"too large", "0", 1<<20 + 1, cluster.Document{Serial: 1}, "at most 1048576"},
			{"the largest", "0", 1 << 20, cluster.Document{Serial: 1}, ""},
		} {
			_, err := d1.Write(t.Context(), row.document, make([]byte, row.size), row.previous)
			wantText(t, row.name, err, row.want)
		}
	})
}
