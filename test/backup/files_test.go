package backup

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

func TestKinds(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	var ids []string
	for i, step := range []struct {
		kind   string
		parent int
	}{{"full", -1}, {"incremental", 0}, {"incremental", 1}, {"differential", 0}, {"incremental", 3}} {
		s.sh(fmt.Sprintf("cd srv/www; rm -f old*; echo %d > old%[1]d; mv img* img%[1]d; head -c 100000 /dev/urandom > new%[1]d", i))
		m := s.run(step.kind)
		ids = append(ids, m.ID)
		if step.parent >= 0 {
			same(t, "base", ids[step.parent], m.Parent)
		}

		same(t, "new files in the archive", int64(i-step.parent), m.Files.Archive.Size/100000)
		s.keep(m.ID)
		s.sh("cd repo/" + m.ID + "; sha256sum -c SHA256SUMS; zstd -dc files.tar.zst | tar -t")
	}

	for _, depth := range []string{"hashes", "unpack"} {
		s.drover("verify", "all", "--depth", depth)
	}

	says(t, s.drover("status"), "last proven restore: never")
	s.drover("verify", "all")
	same(t, "proven", ids[4], ask[backup.Status](s, "status").Proven.ID)

	for _, id := range ids {
		s.keep("before")
		aside := ask[backup.Restored](s, "restore", "--all", id).Items[0].Aside
		same(t, "files", "", s.differs(id))
		s.sh("diff -r before " + string(aside))
	}
}

func TestBadBaseGivesFull(t *testing.T) {
	t.Parallel()

	for why, spoil := range map[string]func(s *site, full string){
		"the first change is in bytes 0 to": func(s *site, full string) { s.flip(full+"/files.tar.zst", 30) },
		"does not match its checksum":       func(s *site, full string) { s.flip(full+"/backup.json", 60) },
		"has 9 bytes instead of":            func(s *site, full string) { s.sh("truncate -s9 repo/" + full + "/files.tar.zst") },
		"is missing":                        func(s *site, full string) { s.sh("rm -r repo/" + full) },
		"has lost its list":                 func(s *site, _ string) { s.sh("rm -r state") },
		"what to back up has changed":       func(s *site, _ string) { s.lines = "exclude img" },
		"recipients have changed":           func(s *site, _ string) { s.encrypt() },
	} {
		s := newSite(t)
		full := s.run("full").ID
		s.run("incremental")
		spoil(s, full)
		says(t, s.drover("run"), "this is a full backup, because", why)
		same(t, "the next kind", catalog.Incremental, s.run("incremental").Kind)
	}
}

func TestRestoreFolder(t *testing.T) {
	t.Parallel()

	for _, mountPoint := range []bool{false, true} {
		s := newSite(t)
		s.lines = "exclude *.log " + s.www + "/cache"
		if mountPoint {
			s.mount("srv/www", "10M")
		}

		s.sh("cd srv/www; mkdir -p cache up/2026/12 z; echo a > a; ln a z/linked; echo c > cache/c; echo l > up/x.log; echo p > up/2026/12/p; chown -R 33:33 up; chmod 750 up/2026")
		s.run("full")
		s.run("incremental")
		same(t, "excluded files in the archives", "", s.sh("zstd -dc repo/*full*/files.tar.zst | tar -t | grep -e cache -e log$ || true"))
		s.keep("then")
		s.sh("cd srv/www; rm -r up/2026 z; echo changed > a; echo new > new")
		says(t, s.drover("restore", "--all", "--dry-run"), "Would restore", s.www)
		s.drover("restore", "--into", "look")
		s.drover("restore", "--folder", "srv/www/up/2026/12/p")
		s.drover("restore", "--folder", "srv/www/z")
		same(t, "files", "a\np\na\nchanged\n33 750", s.sh("cat look/files"+s.www+"/a; cd srv/www; cat up/2026/12/p z/linked a; stat -c '%u %a' up/2026"))
		s.drover("restore", "--all")
		s.sh("diff -r -x '.drover-*' then srv/www") // with what is excluded
		same(t, "files in the next backup", s.list()[0].Files.Count, s.run("full").Files.Count)
	}
}

func TestRetention(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	for _, kind := range []string{"full", "incremental", "full"} {
		s.sql("FLUSH BINARY LOGS")
		s.run(kind)
	}

	s.order("after")
	want := s.dump()
	s.lines = "keep_full 9\nkeep_full 1"
	says(t, s.drover("prune"), "removed 0 backups and 0 binary logs")
	s.lines = "keep_full 1"
	says(t, s.drover("prune", "--dry-run"), "would remove 2 backups and 2 binary logs")

	first := s.list()[0].ID
	s.sh(`sed -i 's/"version": /&9/' repo/` + first + "/backup.json")
	says(t, s.exits(1, "prune"), "a newer Drover wrote it")
	s.sh(`sed -i 's/"version": 9/"version": /' repo/` + first + "/backup.json")
	says(t, s.drover("prune"), "removed 2 backups and 2 binary logs")
	same(t, "backups", 1, len(s.list()))
	s.drover("restore", "--database", "shop", "--to", "end")
	same(t, "shop", want, s.dump())
}

func TestWrongInput(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	says(t, s.exits(1, "verify"), "has no backups yet")
	s.run("full")
	s.sh("echo two > srv/www/index.php")
	s.keep("before")

	for _, c := range []struct {
		status    int
		want      string
		arguments []string
	}{
		{2, "expected full, differential or incremental", []string{"run", "weekly"}},
		{2, "expected hashes, unpack or restore", []string{"verify", "--depth=4"}},
		{2, "say what to restore", []string{"restore"}},
		{2, "expected DB.TABLE", []string{"restore", "--table=orders"}},
		{2, "expected one value", []string{"restore", "--all", "--into="}},
		{2, "expected one value", []string{"restore", "--table=a.b", "--table=a.c"}},
		{2, "expected a time", []string{"restore", "--all", "--to=25:00"}},
		{2, "in the future", []string{"restore", "--all", "--to=2999-01-01 00:00"}},
		{1, "is before backup", []string{"restore", "--all", "--to=2001-01-01 00:00"}},
		{1, "there is no backup", []string{"restore", "--all", "1999"}},
		{1, "none of the folders", []string{"restore", "--folder=before"}},
		{1, "check the name", []string{"restore", "--folder=srv/www/typo"}},
		{1, "has no database", []string{"restore", "--database=shop"}},
		{1, "expected an empty or new folder", []string{"restore", "--into=srv"}},
	} {
		says(t, s.exits(c.status, c.arguments...), c.want)
	}

	for line, want := range map[string]string{
		"folder " + s.www + "/img":       "overlaps",
		"folder " + s.repository:         "outside",
		"exclude a/b":                    "expected a name",
		"exclude srv":                    "leaves out all",
		"recipient AGE-SECRET-KEY-1ABCD": "recipient: expected a public key",
		"keep_full 0":                    "expected a number",
	} {
		s.lines = line
		says(t, s.exits(2, "run"), want)
	}

	same(t, "files", "", s.differs("before"))
	same(t, "beside the files", "www", s.sh("ls -A srv"))
}
