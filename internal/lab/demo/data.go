package demo

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/database"
)

// origin is the server on which pages are edited.
const origin = "rs1"

// A dataStage holds the state of the demo of file sync and backups (RunData).
type dataStage struct {
	diskStage
	db *database.Server
}

// RunData edits a page on one server and reads it from the others. Then it destroys a folder and a
// table, and brings them back. Last it finds and repairs a row that differs on a replica. It
// removes everything at the end.
func RunData(ctx context.Context, cfg Config, show func(Event)) (result Result, err error) {
	for _, program := range []string{"curl", "nginx", "rsync", "sshd", "mariadbd", "mariadb-backup"} {
		if _, err := exec.LookPath(program); err != nil {
			return result, fmt.Errorf("%s is missing: apt install curl nginx rsync openssh-server mariadb-server mariadb-backup", program)
		}
	}

	s := &dataStage{diskStage: diskStage{stage: stage{family: lab.V4, show: show}}}
	return s.perform(ctx, cfg.Name, s.setUp, s.editPage, s.backUp, s.loseAndRestore, s.findAndRepair)
}

func (s *dataStage) setUp(ctx context.Context) {
	s.heading("Three web servers, and MariaDB on " + origin)
	s.err = s.startServers(ctx)
	s.enter(ctx, "cat /srv/drover.conf")
	s.enter(ctx, "mkdir /srv/www/shop; echo Welcome > /srv/www/index.html")
	s.enter(ctx, "echo 'Tea: 3 euros' > /srv/www/shop/tea.html")
	s.enter(ctx, "drover files setup --ssh 'ssh -F /srv/ssh_config'")
	s.everywhere(ctx, "shop/tea.html", "Tea: 3 euros\n")
}

func (s *dataStage) editPage(ctx context.Context) {
	const page = "Sale today\n"
	s.heading("A page is edited on " + origin + ", and read from the others")
	s.enter(ctx, "echo 'Sale today' > /srv/www/index.html")

	took := s.everywhere(ctx, "index.html", page)
	got := s.visit(ctx, "rs2", "") + s.visit(ctx, "rs3", "")
	s.check("the other servers serve the edited page", page+page, got, fmt.Sprintf("%d ms after it was saved",
		took.Milliseconds()))
	s.enter(ctx, "drover files status")
}

func (s *dataStage) backUp(ctx context.Context) {
	s.heading("Backups, proven by restoring")
	s.query(ctx, "CREATE DATABASE shop")
	s.query(ctx, "CREATE TABLE shop.orders SELECT seq AS id FROM shop.seq_1_to_1000")
	s.enter(ctx, "drover backup run full")
	s.enter(ctx, "echo 'Cake: 4 euros' > /srv/www/shop/cake.html")
	s.enter(ctx, "drover backup run incremental")
	s.enter(ctx, "drover backup verify --depth restore")
}

func (s *dataStage) loseAndRestore(ctx context.Context) {
	const orders, cake = "SELECT COUNT(*), MAX(id) FROM shop.orders", "Cake: 4 euros\n"
	s.heading("One more order comes in. Then a table and a folder are destroyed")
	s.query(ctx, "INSERT INTO shop.orders VALUES (1001)")
	want := s.query(ctx, orders)
	before := time.Now().Truncate(time.Second)
	time.Sleep(time.Until(before.Add(time.Second))) // binary logs count in seconds
	s.query(ctx, "DROP TABLE shop.orders")
	s.enter(ctx, "rm -r /srv/www/shop")
	s.everywhere(ctx, "shop/cake.html", "")

	s.heading("Back to the second before")
	to := " --to " + before.Format(time.TimeOnly)
	took := s.enter(ctx, "drover backup restore --table shop.orders"+to)
	s.check("the table is back, with its last order", want, s.query(ctx, orders), fmt.Sprintf("after %.1f s", took.Seconds()))
	took = s.enter(ctx, "drover backup restore --folder /srv/www/shop"+to) + s.everywhere(ctx, "shop/cake.html", cake)
	s.check("the folder is back on all servers", cake, s.visit(ctx, "rs2", "shop/cake.html"), fmt.Sprintf("after %.1f s", took.Seconds()))
	s.enter(ctx, "drover backup status")
}

// enter runs a shell command on the server where pages are edited (origin), shows it, and returns how long it took.
func (s *dataStage) enter(ctx context.Context, line string) time.Duration {
	begin := time.Now()
	s.step(origin, line, func() (string, error) { return s.shell(ctx, origin, line) })
	return time.Since(begin)
}

func (s *dataStage) query(ctx context.Context, statement string) string {
	return s.step("MariaDB", statement+";", func() (string, error) {
		rows, err := s.db.SQL(ctx, statement)
		return strings.ReplaceAll(rows, "\t", "  "), err
	})
}

// visit fetches a page from one server with curl on the client, and returns the output.
func (s *dataStage) visit(ctx context.Context, node, page string) string {
	line := fmt.Sprintf("curl -sS -m 30 http://%v/%s", s.lab.Topology.Addr(node, lab.V4), page)
	return s.step(lab.Client, line, func() (string, error) { return s.run(ctx, lab.Client, line) })
}

// everywhere waits until the named file in the synced folder www has the wanted content on every
// real server, and returns how long that took. A missing file counts as empty.
func (s *dataStage) everywhere(ctx context.Context, name, want string) time.Duration {
	begin := time.Now()

	for _, node := range lab.Servers {
		if s.err != nil {
			break
		}

		s.err = until(ctx, func() error {
			if got, _ := os.ReadFile(s.path(node, "www/"+name)); string(got) != want {
				return fmt.Errorf("%s on %s has %q, want %q", name, node, got, want)
			}
			return nil
		})
	}

	return time.Since(begin)
}
