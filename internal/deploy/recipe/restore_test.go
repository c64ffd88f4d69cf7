package recipe

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

const (
	olderBackup = "20260101-030000-full-aaaa"
	newerBackup = "20260102-030000-full-bbbb"
)

// restored makes the facts those after the data has reached the store.
func (s *scene) restored() {
	for name := range s.facts {
		s.edit(name, func(f *survey.Facts) { f.OnHold = true })
	}

	s.edit(Restorer(s.Site).Name, func(f *survey.Facts) {
		f.Restored = &survey.Restored{}
		f.Releases = []survey.Releases{{App: "blog", Current: 4, Kept: []int{3, 4}}}
	})
}

func TestFetchBackups(t *testing.T) {
	need.Programs(t, "rsync")

	for name, row := range map[string]struct{ files, want string }{
		"a store":         {"rs3-1/" + olderBackup + "/backup.json rs3-1/binlog/a/log.json photos/a", olderBackup + " binlog"},
		"a repository":    {olderBackup + "/backup.json .store/a", olderBackup},
		"an empty backup": {"a/" + olderBackup + "/backup.json b/" + newerBackup + "/files.tar.zst", olderBackup},
		"nothing":         {"rs3-1/" + olderBackup + "/files.tar.zst", "has no backups"},
		"two stores": {
			"a/" + olderBackup + "/backup.json a/" + newerBackup + "/backup.json b/" + olderBackup + "/backup.json",
			"/a\n      whose newest backup is " + newerBackup,
		},
	} {
		machines := plantest.New(t, "")
		place := t.TempDir()
		fill(t, place, "", row.files)

		got := machines.Run(plan.Task{Func: fetchBackups(place)})
		if got.Err == nil {
			got = machines.Run(plan.Task{Check: true, Script: "ls -A " + restoreFolder + "/repository | xargs"})
			row.want += "\n"
		}
		if !strings.Contains(got.Text(), row.want) {
			t.Errorf("%s: got %q, want %q", name, got.Text(), row.want)
		}
	}
}

func TestFetchStopsAtAFolderThatItCannotRead(t *testing.T) {
	const rsync = `rsync() { echo "-rw------- 1 2026/01/01 03:00:00 old/` + olderBackup + `/backup.json"; echo 'opendir "new" failed' >&2; return 23; }`

	got := plantest.New(t, rsync).Run(plan.Task{Func: fetchBackups("/mnt")})
	if got.Err == nil || !strings.Contains(got.Text(), "Log in as the user") {
		t.Errorf("got %q", got.Text())
	}
}

func TestRsyncPlaceIsClean(t *testing.T) {
	for _, row := range [][3]string{
		{"ssh://vault/.", "/", "vault:/"},
		{"ssh://vault/.", "./", "vault:/"},
		{"/mnt/My Disk/", "rs3/", "/mnt/My Disk/rs3/"},
		{"/mnt", "rs3", "/mnt/rs3"},
	} {
		if words := rsyncPlace(row[0], row[1]); words[len(words)-1] != row[2] {
			t.Errorf("%s and %s: got %q, want %s", row[0], row[1], words, row[2])
		}
	}
}

func TestRestoreRefusesAMachineWithData(t *testing.T) {
	for files, isBare := range map[string]bool{
		"lib/mysql/mysql/user lib/mysql/#innodb_redo/a lib/mysql/ibdata1": true,
		"lib/mysql/mysql/user lib/mysql/crm/customers":                    false,
		"lib/own/crm/customers":                                           false,
		"www/.drover-restore-1/old/index.php":                             false,
	} {
		machines := plantest.New(t, "my_print_defaults() { [ ! -d /var/lib/own ] || echo --datadir=/var/lib/own/; }")
		fill(t, machines.Root+"/var", "", files)

		if got := machines.Run(plan.Task{Check: true, Script: scripts("bare-guard.sh")}); (got.Err == nil) != isBare {
			t.Errorf("%s: got %q", files, got.Text())
		}
	}
}

func TestRestoreSaysTimesInTheOwnersZone(t *testing.T) {
	zone := time.Local
	time.Local = time.FixedZone("", 9*60*60)
	defer func() { time.Local = zone }()

	if got := withLocalTimes(`up to "2026-01-01 20:00:00"`); got != `up to "2026-01-02 05:00:00"` {
		t.Errorf("got %s", got)
	}
}

func TestRestoredAppGetsTheNewVIPs(t *testing.T) {
	const password = "password = 0123456789abcdef\n"

	for name, row := range map[string]struct{ writer, reader, env, want, says string }{
		"the same":       {"192.0.2.101", "192.0.2.102", "192.0.2.101", "192.0.2.101", ""},
		"another subnet": {"198.51.100.1", "198.51.100.2", "198.51.100.1 198.51.100.10 198.51.100.2", "192.0.2.101 198.51.100.10 192.0.2.102", "app/notes"},
		"swapped":        {"192.0.2.102", "192.0.2.101", "192.0.2.102 192.0.2.101", "192.0.2.101 192.0.2.102", ""},
	} {
		s := newScene(site.Folder, 2)
		r := newRecipe(s.Site, s.facts)

		machines := plantest.New(t, "")
		home := machines.Root + "/var/www/site"
		env := machines.Root + "/var/www/releases/site/releases/2/app/.env"
		write(t, home+"/database.ini", fmt.Sprintf("writer = %s\nreader = %s\n%s", row.writer, row.reader, password), 0o644)
		write(t, home+"/app/notes", row.writer, 0o644)
		write(t, env, password+row.env, 0o644)

		got := machines.Run(plan.Task{Check: true, Script: r.fitScript(r.Layout(), olderBackup)})
		if got.Err != nil || !strings.Contains(got.Output, row.says) || (got.Output == "") != (row.says == "") {
			t.Errorf("%s: got %q, want %q", name, got.Text(), row.says)
		}

		for file, want := range map[string]string{
			home + "/database.ini": "writer = 192.0.2.101\nreader = 192.0.2.102\n" + password,
			home + "/app/notes":    row.writer,
			env:                    password + row.want,
		} {
			if diff := cmp.Diff(want, string(must.Get(os.ReadFile(file)))); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
			}
		}
	}
}

func TestRestoreNeedsEachApp(t *testing.T) {
	s := newScene(site.WordPress, 2)
	r := newRecipe(s.Site, s.facts)

	got := plantest.New(t, "").Run(plan.Task{Check: true, Script: r.fitScript(r.Layout(), olderBackup)})
	if !strings.Contains(got.Text(), "Is it of this site?") {
		t.Errorf("got %q", got.Text())
	}
}

func TestRestoredShopKeepsItsTables(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.restored()

	if text := fmt.Sprint(s.tasks(t)); strings.Contains(text, "schema.sql") {
		t.Error("the plan loads the shop's first tables")
	}
}

func TestCopy(t *testing.T) {
	need.Programs(t, "rsync")

	const (
		plain     = olderBackup + "/backup.json " + olderBackup + "/files.tar.zst binlog/old/0-9.zst binlog/old/log.json"
		encrypted = newerBackup + "/backup.json " + newerBackup + "/files.tar.zst.age"
		rest      = " .append-only " + newerBackup + "/a.partial"
	)

	for name, row := range map[string]struct{ contents, before, repository, want string }{
		"all":                        {"all", "", plain + rest, plain},
		"a key is set":               {"encrypted", "", plain + " " + encrypted, encrypted},
		"a plain backup stays":       {"encrypted", olderBackup + "/files.tar.zst", plain, olderBackup + "/files.tar.zst"},
		"until it is pruned":         {"encrypted", plain, encrypted, encrypted},
		"the repository is now bare": {"all", plain, "servers/rs1.json", plain},
	} {
		for _, fakes := range []string{"", "cp() { false; }"} { // without hard links too
			machines := plantest.New(t, fakes)
			fill(t, machines.Root+"/site", "", row.repository)
			fill(t, machines.Root+"/copy", "", row.before)

			script := arguments(row.contents, "copy") + vars{"repository": machines.Root + "/site", "stamp": "stamp"}.script("copy.sh")
			result := machines.Run(plan.Task{Check: true, Script: script})

			got := machines.Run(plan.Task{Check: true, Script: "[ ! -e .copy ]\nfind copy -type f -printf '%P\\n' | sort | xargs"})
			_, err := os.Stat(machines.Root + "/stamp")
			if got.Text() != row.want+"\n" || (err == nil) != (result.Err == nil) {
				t.Errorf("%s: got %q and %q, want %q", name, result.Text(), got.Text(), row.want)
			}
		}
	}
}
