package backup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/test/must"
)

// A site is one machine: a folder with srv/www, a configuration, a state, a repository, and perhaps a database.
type site struct {
	t          *testing.T
	folder     string
	www        string
	db         *database.Server
	replicas   int    // how many were started
	repository string // what follows that keyword
	lines      string // more for the block backup
	dbLines    string // more for the block mariadb
	blocks     string // others, for the agent
	program    string // an older drover to run instead of this one

	plainServer bool // MySQL starts without the clone plugin
}

func newSite(t *testing.T) *site {
	folder, err := os.MkdirTemp("", "") // t.TempDir is too long for sockets
	must.NoError(t, err)
	s := &site{t: t, folder: folder, www: folder + "/srv/www", repository: folder + "/repo"}
	s.mount("", "2G") // spares the tests MariaDB's many syncs
	s.sh("mkdir -p srv/www/img; echo one > srv/www/index.php; echo logo > srv/www/img/logo")
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.folder, name) }

func (s *site) mount(name, size string) {
	must.NoError(s.t, os.MkdirAll(s.path(name), 0o755))
	must.NoError(s.t, unix.Mount("tmpfs", s.path(name), "tmpfs", 0, "mode=755,size="+size))
	s.t.Cleanup(func() { must.NoError(s.t, unix.Unmount(s.path(name), unix.MNT_DETACH)) })
}

func (s *site) startDatabase(id int, options ...string) *site {
	s.sh("mkdir -p db; [ -d db/data ] || cp -a " + sharedPath(s.t, "data") + " db/")
	if onMySQL {
		options = append(options, "--performance-schema=OFF", "--event-scheduler=OFF") // as in MariaDB
		if !s.plainServer {
			options = append(options, "--plugin-load-add=mysql_clone.so")
		}
	}

	var err error
	s.db, err = database.Start(s.t.Context(), database.Options{Folder: s.path("db"), ID: id, Listen: freePort(), Arguments: options})
	must.NoError(s.t, err)
	s.t.Cleanup(func() { s.db.Close() })

	return s
}

// newShop is a site with a small database.
func newShop(t *testing.T, options ...string) *site {
	s := newSite(t).startDatabase(1, options...)
	s.sql(`CREATE DATABASE shop; USE shop;
		CREATE TABLE customers (id INT PRIMARY KEY, orders INT DEFAULT 0) SELECT seq id FROM ` + upTo(10) + `;
		CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, customer INT DEFAULT 1, note TEXT,
			FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
		CREATE TRIGGER counted AFTER INSERT ON orders FOR EACH ROW UPDATE customers SET orders=orders+1 WHERE id=NEW.customer;
		INSERT orders (note) SELECT MD5(seq) FROM ` + upTo(500))

	return s
}

func (s *site) order(note string) { s.sql("INSERT shop.orders (note) VALUES ('" + note + "')") }

func (s *site) encrypt() {
	s.lines += "recipient " + s.sh("age-keygen -o key 2>/dev/null; age-keygen -y key") + "\n"
}

func (s *site) sh(script string) string {
	s.t.Helper()

	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = s.folder

	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}

	return strings.TrimSpace(string(out))
}

func (s *site) sql(statements string) string {
	s.t.Helper()
	out, err := s.db.SQL(s.t.Context(), statements)
	must.NoError(s.t, err)
	return out
}

// incidental is what may differ in dumps of the same data. MySQL keeps the semicolon after a
// trigger, event or routine in a batch of statements.
var incidental = regexp.MustCompile(` AUTO_INCREMENT=\d+|DISABLE ON (SLAVE|REPLICA)|ENABLE|;? (\*/ ?)?;;`)

// dump is the database shop as the server's own dump program sees it.
func (s *site) dump() string {
	s.t.Helper()
	program := either("mariadb-dump --no-defaults", "mysqldump --no-defaults --set-gtid-purged=OFF")
	return incidental.ReplaceAllString(s.sh(program+" -uroot -S db/socket --compact --routines --events --hex-blob --databases shop"), "")
}

// keep copies the site's files, for differs.
func (s *site) keep(name string) { s.sh("rsync -aHAXc --delete srv/www/ " + name) }

func (s *site) differs(kept string) string {
	return s.sh("rsync -aHAXnci --delete --exclude=/.drover-restore-* " + kept + "/ srv/www")
}

func (s *site) configure() {
	text := fmt.Sprintf("backup {\nrepository %s\nfolder %s\n%s\n", s.repository, s.www, s.lines)
	if s.db != nil {
		text += fmt.Sprintf("%s {\nsocket %s\n%s\n}\n", either("mariadb", "mysql"), s.db.Socket, s.dbLines)
	}
	must.NoError(s.t, os.WriteFile(s.path("conf.new"), []byte(text+"}\n"+s.blocks), 0o600))
	must.NoError(s.t, os.Rename(s.path("conf.new"), s.path("conf")))
}

// start starts drover. Its output can be read once it has ended.
func (s *site) start(arguments ...string) (cmd *exec.Cmd, stdout, stderr *bytes.Buffer) {
	s.configure()
	cmd = exec.Command(cmp.Or(s.program, sharedPath(s.t, "drover")), append(arguments, "-f", s.path("conf"), "--state", s.path("state"))...)
	stdout = new(bytes.Buffer)
	stderr = new(bytes.Buffer)
	cmd.Env = append(os.Environ(), "DROVER_RUN="+s.path("run"), "PATH="+sharedPath(s.t, "")+":"+os.Getenv("PATH"))
	cmd.Dir = s.folder
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	must.NoError(s.t, cmd.Start())
	s.t.Cleanup(func() { _ = cmd.Process.Kill() })

	return cmd, stdout, stderr
}

// exits runs drover backup, and returns its output; with status 0, only stdout.
func (s *site) exits(status int, arguments ...string) string {
	s.t.Helper()

	cmd, stdout, stderr := s.start(append([]string{"backup"}, arguments...)...)
	err := cmd.Wait()
	if cmd.ProcessState.ExitCode() != status {
		s.t.Fatalf("drover backup %q: %v, want exit status %d\n%s%s", arguments, err, status, stdout, stderr)
	}
	if status == 0 {
		return stdout.String()
	}

	return stdout.String() + stderr.String()
}

func (s *site) drover(arguments ...string) string {
	s.t.Helper()
	return s.exits(0, arguments...)
}

func ask[R any](s *site, arguments ...string) (result R) {
	s.t.Helper()
	must.NoError(s.t, json.Unmarshal([]byte(s.drover(append(arguments, "--json")...)), &result))
	return result
}

func (s *site) run(kind string) backup.Made {
	s.t.Helper()
	return ask[backup.Made](s, "run", kind)
}

func (s *site) list() []catalog.Backup { return ask[[]catalog.Backup](s, "list") }

// agent runs until the returned function sends it a signal; that returns its log.
func (s *site) agent() (stop func(syscall.Signal) string) {
	cmd, stdout, stderr := s.start("agent", "--log-console")
	stop = func(signal syscall.Signal) string {
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
		return stdout.String() + stderr.String()
	}
	s.t.Cleanup(func() {
		log := stop(syscall.SIGKILL)
		if s.t.Failed() {
			s.t.Log(log)
		}
	})

	return stop
}

// flip changes one byte of a file in the repository. Doing it again repairs the file.
func (s *site) flip(name string, at int64) {
	data, err := os.ReadFile(s.path("repo/" + name))
	must.NoError(s.t, err)
	data[at] ^= 0x40
	must.NoError(s.t, os.WriteFile(s.path("repo/"+name), data, 0o600))
}

// processes returns the folders in /proc of those that drover has started for this site, and whose
// command line has a text.
func (s *site) processes(text string) (found []string) {
	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, p := range all {
		line, _ := os.ReadFile(p + "/cmdline")
		if bytes.Contains(line, []byte(s.path("state/backup"))) && bytes.Contains(line, []byte(text)) {
			found = append(found, p)
		}
	}

	return found
}
