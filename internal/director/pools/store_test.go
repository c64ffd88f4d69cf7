package pools

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// disable sets an override that disables a server.
func (s *scene) disable(server string) {
	s.t.Helper()
	if _, err := s.director.Override(s.t.Context(), status.ServerQuery{RealServer: server}, status.Cause{}, func(o status.Override) status.Override { o.Disabled = true; return o }); err != nil {
		s.t.Fatal(err)
	}
}

// TestDamagedState: overrides survive a state file that is truncated, empty, missing or from a later version. The
// unreadable file is preserved.
func TestDamagedState(t *testing.T) {
	t.Parallel()

	const taken = "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1"
	for _, row := range []struct {
		name  string
		spoil func(text string) string
		aside bool
	}{
		{"cut", func(text string) string { return text[:len(text)/2] }, true},
		{"empty", func(string) string { return "" }, true},
		{"of a later version", func(text string) string { return strings.Replace(text, `"version":1`, `"version":2`, 1) }, true},
		{"of a later version, and other", func(string) string { return `{"version":3,"overrides":"elsewhere"}` }, true},
		{"gone", nil, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				s := newScene(t, virtual(1, 11, 12))
				s.run()
				s.disable("198.51.100.11")
				s.end()

				text, err := os.ReadFile(s.store.Path)
				must.NoError(t, err)

				spoiled := ""
				if row.spoil == nil {
					err = os.Remove(s.store.Path)
				} else {
					spoiled = row.spoil(string(text))
					err = os.WriteFile(s.store.Path, []byte(spoiled), 0o600)
				}

				must.NoError(t, err)
				s.run()
				s.wants("after the restart", taken)
				s.end()
				s.run()
				s.wants("after another", taken)
				s.end()

				aside, _ := filepath.Glob(s.store.Path + ".aside-*")
				if len(aside) != 1 {
					if row.aside || len(aside) > 0 {
						t.Fatalf("put aside: %q", aside)
					}
					return
				}

				if kept, err := os.ReadFile(aside[0]); err != nil || string(kept) != spoiled {
					t.Errorf("%s has %q, %v: want %q", aside[0], kept, err, spoiled)
				}
			})
		})
	}
}

// TestLaterFields: fields added by a later version survive a downgrade.
func TestLaterFields(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		s.disable("198.51.100.11")
		s.end()

		edit := func(change func(all map[string]any)) (all map[string]any) {
			text, err := os.ReadFile(s.store.Path)
			must.NoError(t, err)
			must.NoError(t, json.Unmarshal(text, &all))
			change(all)

			text, err = json.Marshal(all)
			if err == nil {
				err = os.WriteFile(s.store.Path, text, 0o600)
			}

			must.NoError(t, err)
			return all
		}

		edit(func(all map[string]any) {
			all["colour"] = map[string]any{"of": "later"}
			all["overrides"].([]any)[0].(map[string]any)["ticket"] = "later"
		})

		s.run()
		s.disable("198.51.100.12")
		s.end()

		all := edit(func(map[string]any) {})
		tickets := 0
		for _, o := range all["overrides"].([]any) {
			if o.(map[string]any)["ticket"] == "later" {
				tickets++
			}
		}

		if diff := cmp.Diff(map[string]any{"of": "later"}, all["colour"]); diff != "" || tickets != 1 {
			t.Errorf("%d overrides have their field; the file's (-want +got):\n%s", tickets, diff)
		}
	})
}

// TestFullDisk: a failed write keeps the old state file, is reported, and is retried once there is space.
func TestFullDisk(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12))
		s.run()
		s.disable("198.51.100.11")

		before, err := os.ReadFile(s.store.Path)
		must.NoError(t, err)
		if err := os.Mkdir(s.store.Path+".new", 0o700); err != nil { // makes the write fail
			t.Fatal(err)
		}

		s.disable("198.51.100.12")
		snapshot, err := s.daemon.Snapshot(t.Context())
		if err != nil || snapshot.StateFileError == "" {
			t.Errorf("the status says %q, %v", snapshot.StateFileError, err)
		}
		if after, err := os.ReadFile(s.store.Path); err != nil || string(after) != string(before) {
			t.Errorf("what was kept is %q, %v: want %q", after, err, before)
		}

		must.NoError(t, os.Remove(s.store.Path+".new"))
		s.sleep(3 * tickInterval)
		synctest.Wait()
		if after, err := os.ReadFile(s.store.Path); err != nil || strings.Count(string(after), `"disabled":true`) != 2 {
			t.Errorf("with room: %q, %v", after, err)
		}

		s.end()
	})
}

// TestReleasedState: the state file of release a01042e loads in full from each possible location,
// even if it is named after another cookie.
func TestReleasedState(t *testing.T) {
	t.Parallel()

	text, err := os.ReadFile("testdata/state-a01042e.json")
	must.NoError(t, err)

	const boot = "64089344-dfd8-4c28-94f3-343cdc2045f3"
	const all = "TCP 192.0.2.100:80 wrr: 198.51.100.12:80=0 198.51.100.13:80=2"
	const overrides = "TCP 192.0.2.100:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=0 198.51.100.13:80=2"
	for _, row := range []struct{ name, folder, file, boot, want string }{
		{"in the state folder", "state", "director_45.json", boot, all},
		{"in the run folder", "run", "director_45.json", boot, all},
		{"after a boot", "state", "director_45.json", "another", overrides},
		{"after a boot with another kernel", "state", "director_3.json", "another", overrides},
		{"of another network namespace", "state", "director_46.json", boot, "TCP 192.0.2.100:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1 198.51.100.13:80=5"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				vs := virtual(100, 11, 12, 13)
				vs.RealServers[2].Destination.Weight = 5
				s := newScene(t, vs)

				folder := t.TempDir()
				for _, name := range []string{"state", "run"} {
					must.NoError(t, os.Mkdir(filepath.Join(folder, name), 0o700))
				}

				must.NoError(t, os.WriteFile(filepath.Join(folder, row.folder, row.file), text, 0o600))
				s.store = Store{
					Path: filepath.Join(folder, "state", "director_host.json"), Boot: row.boot, Namespace: 45, Host: true,
					LegacyPaths: []string{filepath.Join(folder, "run", "director_45.json"), filepath.Join(folder, "state", "director_45.json")},
					LegacyGlob:  filepath.Join(folder, "state", "director_[0-9]*.json"),
				}

				s.run()
				s.wants("at the start", row.want)
				s.end()
				s.run()
				s.wants("after a restart", row.want)
				s.end()
			})
		})
	}
}

// TestTwinStates: if two legacy files from before a reboot both match, the director takes neither and warns. It takes a
// single match.
func TestTwinStates(t *testing.T) {
	t.Parallel()

	text, err := os.ReadFile("testdata/state-a01042e.json")
	must.NoError(t, err)

	for _, row := range []struct {
		name     string
		files    []string
		want     string
		reported int
	}{
		{"one", []string{"director_45.json"}, "TCP 192.0.2.100:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=0", 0},
		{"two", []string{"director_45.json", "director_46.json"}, "TCP 192.0.2.100:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1", 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				folder := t.TempDir()
				for _, name := range row.files {
					must.NoError(t, os.WriteFile(filepath.Join(folder, name), text, 0o600))
				}

				var log bytes.Buffer
				s := newScene(t, virtual(100, 11, 12))
				s.log = slog.NewTextHandler(&log, nil)

				s.store = Store{
					Path: filepath.Join(folder, "director_netns-a.json"), Boot: "another", Namespace: 46,
					LegacyPaths: []string{filepath.Join(folder, "director_46.json")}, LegacyGlob: filepath.Join(folder, "director_[0-9]*.json"),
				}

				s.run()
				s.wants("at the start", row.want)
				s.end()
				if n := strings.Count(log.String(), "belongs to this director"); n != row.reported {
					t.Errorf("it is said %d times:\n%s", n, &log)
				}
			})
		})
	}
}

// TestSeveralDirectors: directors in different network namespaces that share a directory never take each other's state,
// even after a reboot has changed their cookies.
func TestSeveralDirectors(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		scenes := map[string]*scene{}
		for _, name := range []string{"host", "netns-a", "netns-b"} {
			s := newScene(t, virtual(1, 11, 12))
			scenes[name] = s
		}

		start := func(boot string, cookies map[string]uint64) {
			for name, s := range scenes {
				s.table = fakeTable{}
				s.store = Store{
					Path: filepath.Join(folder, "director_"+name+".json"), Boot: boot, Namespace: cookies[name], Host: name == "host",
					LegacyGlob: filepath.Join(folder, "director_[0-9]*.json"),
				}
				s.run()
			}
		}

		start("one", map[string]uint64{"host": 1, "netns-a": 4097, "netns-b": 4098})
		scenes["netns-a"].disable("198.51.100.11")
		scenes["netns-b"].disable("198.51.100.12")

		for _, s := range scenes {
			s.end()
		}

		start("two", map[string]uint64{"host": 3, "netns-a": 4098, "netns-b": 4097})
		scenes["host"].wants("the host's", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1")
		scenes["netns-a"].wants("the first's", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1")
		scenes["netns-b"].wants("the second's", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=0")

		for _, s := range scenes {
			s.end()
		}
	})
}
