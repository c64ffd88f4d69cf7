package shell

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/need"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

// makeRoot copies the only programs that the script may need, with their libraries. Drover is not among them.
const makeRoot = `mkdir -p root/bin root/etc root/dev root/proc root/tmp
for name in bash tar zstd age "$@" flock findmnt find xargs setfacl sed grep cmp \
    basename cat comm cp cut date dirname ls mkdir mktemp mv realpath rm sha256sum sort stat sync tail tr uniq; do
  cp "$(command -v $name)" root/bin
done
ldd root/bin/* 2>/dev/null | grep -o '\s/[^ ]*' | sort -u | xargs cp --parents -t root
if [ "$1" = mysql ]; then # its libraries are relative to the program
  mkdir -p root/lib; ldd "$(realpath "$(command -v mysql)")" | grep -o '\s/[^ ]*/\.\./[^ ]*' | xargs -r cp -t root/lib
fi
touch root/dev/null; ln -s /proc/self/fd root/dev/fd`

// sharedRoot runs makeRoot once, and returns the root's path. Sites link to its files.
var sharedRoot = sync.OnceValues(func() (string, error) {
	programs := []string{"mariadb", "mariadb-backup", "mbstream"}
	if onMySQL {
		programs = []string{"mysql", "chown", "dd", "split", "truncate", "sh"}
	}

	cmd := exec.Command("bash", append([]string{"-ec", makeRoot, "-"}, programs...)...)
	cmd.Dir = os.TempDir()
	cmd.Stderr = os.Stderr

	return filepath.Join(cmd.Dir, "root"), cmd.Run()
})

// enterRoot runs the script. It reads the files mounted, which says where site/disk is, and accept.
const enterRoot = `[ ! -f mounted ] || mount --bind site/disk "$(cat mounted)"
mount --rbind site "root$PWD/site"; mount --bind /dev/null root/dev/null; mount -t proc proc root/proc
ulimit -Sn 100
exec env -i PATH=/bin ACCEPT="$(cat accept 2>/dev/null)" "$(command -v chroot)" root bash /backup.sh "$@"`

// www is a name that a careless script would run or cut.
const www = "site/it's $(my) www"

var onMySQL, useMySQL = database.MySQL() != "", sync.OnceValue(database.UseMySQL)

func serverOptions() []string {
	if onMySQL {
		return []string{"--plugin-load-add=mysql_clone.so"}
	}
	return []string{"--innodb-page-size=8k"} // mariadb-backup --prepare must read this from backup-my.cnf
}

const installDatabase = `mariadb-install-db --no-defaults --datadir="$PWD/db/data" --tmpdir="$PWD" --skip-test-db --auth-root-authentication-method=normal \
  --innodb-log-file-size=16M --innodb-data-file-path=ibdata1:4M:autoextend --innodb-use-native-aio=0 "$@"
rm -r db/data/sys`

// A site has files and perhaps a database, which a root without Drover sees too.
type site struct {
	*testing.T
	folder string
	config backup.Config
	db     *database.Server
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.folder, name) }

// newSite makes a site; one with a database encrypts its backups too.
func newSite(t *testing.T, withDatabase bool) *site {
	t.Parallel()
	need.Root(t)
	need.Programs(t, "zstd", "age", "setfacl", "rsync")

	if !onMySQL {
		need.Programs(t, "mariadb", "mariadb-backup", "mbstream")
	}

	s := &site{T: t, folder: t.TempDir(), config: backup.Defaults()}
	if onMySQL {
		s.must(useMySQL())
	}

	root, err := sharedRoot()
	s.must(err)
	s.sh(".", `cp -al "$1" root; mkdir -p "root$PWD/site"`, root)
	s.must(os.MkdirAll(s.path(www), 0o755))
	s.config.Repository, s.config.Folders, s.config.Exclude = store.Config{Path: s.path("site/my backups")}, []string{s.path(www)}, []string{"*.log"}
	if withDatabase {
		key, err := age.GenerateX25519Identity()
		s.must(err)
		s.config.Identity = s.path("site/key")
		s.config.Recipients = []string{key.Recipient().String()}
		s.must(os.WriteFile(s.config.Identity, []byte(key.String()), 0o600))
		if !onMySQL {
			s.sh("site", installDatabase, serverOptions()...)
		}

		s.db, err = database.Start(t.Context(), database.Options{Folder: s.path("site/db"), Arguments: serverOptions()})
		s.must(err)
		t.Cleanup(func() { s.db.Close() })

		s.config.MariaDB = &backup.MariaDB{Account: mariadb.Account{Socket: s.db.Socket, User: "root"}}
	}

	s.must(os.WriteFile(s.path("root/backup.sh"), []byte(Script(s.config)), 0o600))
	return s
}

func (s *site) run(in string, words ...string) (string, error) {
	cmd := exec.CommandContext(s.Context(), words[0], words[1:]...)
	cmd.Dir = s.path(in)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (s *site) sh(in, line string, arguments ...string) string {
	s.Helper()
	out, err := s.run(in, append([]string{"bash", "-ec", line, "-"}, arguments...)...)
	if err != nil {
		s.Fatalf("%s: %v\n%s", line, err, out)
	}
	return out
}

func (s *site) try(arguments ...string) (string, error) {
	return s.run(".", append([]string{"unshare", "--mount", "--net", "sh", "-ec", enterRoot, "-"}, arguments...)...)
}

func (s *site) script(arguments ...string) string {
	s.Helper()
	out, err := s.try(arguments...)
	if err != nil {
		s.Fatalf("backup.sh %q: %v\n%s", arguments, err, out)
	}
	return out
}

// restores checks that the newest backup is the site as it stands.
func (s *site) restores() string {
	s.Helper()

	out := s.script("restore", s.path("site/new"))
	defer s.sh("site", "rm -r new")

	restored := s.path("site/new/files") + s.path(www)
	if diff := s.sh(www, `rsync -aHAXnci --delete --delete-excluded --exclude='*.log' ./ "$1"`, restored); diff != "" {
		s.Errorf("the files differ:\n%s", diff)
	}
	if s.db == nil {
		return out
	}

	s.sh("site/new", "mv m[ay]* data")
	db, err := database.Start(s.Context(), database.Options{Folder: s.path("site/new"), Arguments: serverOptions()})
	s.must(err)
	defer db.Close()

	const all = "USE shop; SHOW TABLES; CHECKSUM TABLE orders, notes; SELECT SUM(n) FROM orders"
	want, err := s.db.SQL(s.Context(), all)
	s.must(err)

	got, err := db.SQL(s.Context(), all)
	s.must(err)
	if diff := cmp.Diff(want, got); diff != "" {
		s.Errorf("the database (-want +got):\n%s", diff)
	}

	return out
}
