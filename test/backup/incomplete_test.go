package backup

import (
	"encoding/json"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// incomplete takes a backup that must lack exactly these things, each written as "kind path" with
// the path from the site's folder.
func (s *site) incomplete(kind string, want ...string) (m backup.Made) {
	s.t.Helper()

	must.NoError(s.t, json.NewDecoder(strings.NewReader(s.exits(1, "run", kind, "--json"))).Decode(&m))
	var got []string
	for _, l := range m.Lacks {
		got = append(got, strings.TrimSpace(string(l.Kind)+" "+strings.TrimPrefix(string(l.Path), s.folder+"/")))
	}

	same(s.t, "lacks", want, got)
	s.sh(`grep -q '^  "partial": true' repo/` + m.ID + "/backup.json") // which Drover 0.2.0 and the script read
	return m
}

func (s *site) ids() (ids []string) {
	for _, b := range s.list() {
		ids = append(ids, b.ID)
	}
	return ids
}

func TestMissingMount(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.lines = "keep_full 1"
	s.sh("mkdir disk srv/www/uploads; echo picture > disk/a; cd disk; touch $(seq 20)")

	mount := func() { must.NoError(t, unix.Mount(s.path("disk"), s.www+"/uploads", "", unix.MS_BIND, "")) }
	unmount := func() { must.NoError(t, unix.Unmount(s.www+"/uploads", unix.MNT_DETACH)) }
	mount()

	complete := s.run("full").ID
	says(t, s.exits(1, "restore", "--all", "--dry-run"), "is mounted inside")
	unmount()
	s.incomplete("full", "mount srv/www/uploads")
	s.sh("rm -r state; touch srv/www/uploads/b srv/www/uploads/c") // neither makes Drover forget

	last := s.incomplete("full", "mount srv/www/uploads").ID
	same(t, "backups", []string{complete, last}, s.ids())
	says(t, s.drover("status"), "incomplete backup:", `uploads" is no longer mounted`, "--accept")
	says(t, s.exits(1, "verify"), "INCOMPLETE", "no longer mounted")
	says(t, s.drover("restore", "--all", "--dry-run"), "from "+complete, "the newer backup "+last+" is incomplete")
	says(t, s.drover("restore", "--all", "--dry-run", last), "incomplete:", "no longer mounted")
	says(t, s.drover("restore", "--folder", s.www+"/img", "--dry-run"), "from "+last)

	mount()
	same(t, "the base once the disk is back", last, s.run("incremental").Parent)
	s.drover("restore", "--into", "look")
	same(t, "uploads", s.sh("ls disk"), s.sh("ls look/files"+s.www+"/uploads"))

	unmount()
	says(t, s.drover("run", "--accept"), "accepted:", "no longer mounted")
	final := s.run("full").ID
	same(t, "backups", []string{final}, s.ids())
}

func TestSuddenShrink(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.sh("cd srv/www; touch $(seq 100); truncate -s 11M video")
	s.run("full")
	s.sh("cd srv/www; rm $(seq 40)")
	s.run("incremental")
	s.sh("cd srv/www; rm $(seq 41 80)")

	for range 2 {
		says(t, s.incomplete("incremental", "shrink srv/www").Problems[0], "from 63 files to 23")
	}

	s.drover("run", "--accept")
	s.sh(": > srv/www/video")
	says(t, s.incomplete("incremental", "shrink srv/www").Problems[0], "bytes to 9")
	s.lines = "max_shrink 100%"
	s.run("incremental")
	s.lines = "max_shrink 50"
	says(t, s.exits(2, "run"), "expected a share")
}

func TestLinksOutOfTheFolder(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.sh("mkdir shared; echo picture > shared/a; cd srv/www; ln -s img inside; ln -s /etc/passwd /usr/share .; ln -s ../gone")
	says(t, s.drover("run"), "files of the system", "/etc/passwd, /usr/share", "to nothing: "+s.path("srv/gone"))
	s.sh("ln -s ../../shared srv/www/uploads")

	last := s.incomplete("incremental", "link shared").ID
	says(t, s.exits(1, "restore", "--folder", s.www+"/uploads"), "is only a link", "is not in the backup")
	s.sh("rm srv/www/inside")
	says(t, s.drover("restore", "--folder", s.www+"/inside"), "is only a link", s.www+"/img")

	for _, what := range []string{"--all", "--folder=" + s.www} {
		says(t, s.drover("restore", what, "--dry-run"), "from "+last, "incomplete: the link")
	}

	same(t, "what another folder lacks", nil, ask[backup.Restored](s, "restore", "--folder", s.www+"/img", "--dry-run").Lacks)
	for _, s.lines = range []string{"exclude " + s.path("shared"), "folder " + s.path("shared")} {
		s.run("incremental")
	}
}

// runAfter takes a backup with a shell's prefix before the command, and returns the output and the exit status.
func (s *site) runAfter(prefix string) string {
	s.configure()
	return s.sh("DROVER_RUN=$PWD/run " + prefix + " " + sharedPath(s.t, "drover") + " backup run full -f conf --state state || echo exit $?")
}

func TestUnreadableFile(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.lines = "keep_full 1"
	complete := s.run("full").ID
	s.sh("chmod 0 srv/www/index.php")
	says(t, s.runAfter("setpriv --bounding-set=-dac_override,-dac_read_search"), "folders: 1 file", "index.php: Cannot open", "exit 1")
	same(t, "the oldest backup", complete, s.ids()[0])
	says(t, s.drover("restore", "--all", "--dry-run"), "incomplete: tar could not read")
}

func TestSlowDatabaseLacks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	complete := s.run("full").ID
	s.sql("CREATE USER weak@localhost; GRANT " + strings.Replace(backupGrants, "RELOAD, ", "", 1) + " ON *.* TO weak@localhost")
	s.dbLines = "user weak"
	s.sh("echo two > srv/www/index.php")

	m := s.incomplete("incremental", "database")
	same(t, "the base, chosen before the backup failed", complete, m.Parent)
	says(t, s.exits(1, "verify"), "INCOMPLETE", "compared: 2 files")
	s.sh("rm srv/www/index.php")
	s.drover("restore", "--folder", s.www)
	same(t, "index.php", "two", s.sh("cat srv/www/index.php"))

	s.dbLines = ""
	says(t, s.drover("list"), "partial", "incomplete: the database is not backed up")

	s.sh("mkdir bin; ln -s /bin/sh bin/tar") // which refuses tar's options
	says(t, s.runAfter("PATH=$PWD/bin:$PATH"), flavorName+": 2 tables", "the folders are not backed up", "exit 1")

	s.sql("DROP DATABASE shop")
	same(t, "the base", complete, s.incomplete("incremental", "shrink").Parent)
	s.drover("restore", "--database", "shop")
	same(t, "orders", "500", s.sql("SELECT COUNT(*) FROM shop.orders"))
}

// The agent keeps one incomplete backup, however often it retries, and takes a complete one as soon as it can.
func TestAgentWithIncompleteSite(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.lines = "takeover 1s"
	s.sh("mkdir shared; ln -s ../../shared srv/www/uploads")

	stop := s.agent()
	s.waitForStatus("it has retried, and tried a restore", func(st backup.PartState) bool {
		return strings.HasPrefix(st.Problems["backup"], "the link") &&
			slices.ContainsFunc(st.Recent, func(b backup.Summary) bool { return b.Proven })
	})

	st := ask[backup.PartState](s, "status")
	same(t, "backups", 1, st.Backups)
	same(t, "a complete or proven one", false, st.Last != nil || st.Proven != nil || st.Incomplete == nil)
	s.sh("rm srv/www/uploads")
	s.waitForStatus("it has a complete backup", func(st backup.PartState) bool { return st.Proven != nil && st.Incomplete == nil })
	same(t, "its kind", catalog.Full, s.list()[1].Kind)
	says(t, stop(syscall.SIGTERM), "it restores, but is incomplete")
}
