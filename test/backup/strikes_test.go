package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/must"
)

// faults has a length that 3 does not divide, so each fault meets each job.
var faults = []struct {
	name   string
	strike func(*trial)
}{
	{"drover killed", killDrover},
	{"repository full", func(r *trial) { r.fill("repo", 1<<20) }},
	{"network cut to the repository", func(r *trial) { r.cutNetwork("dport") }},
	{"byte changed", changeByte},
	{"wrong password", wrongPassword},
	{"MariaDB killed", killDatabase},
	{"sshd killed", killSSHD},
	{"network cut from the repository", func(r *trial) { r.cutNetwork("sport") }},
	{"local disk full", fillLocal},
	{"clock set", setClock},
	{"drover killed", killDrover},
	{"its programs killed", killPrograms},
	{"Ctrl-C", func(r *trial) { r.during(func(p *os.Process, _ <-chan struct{}) { _ = p.Signal(os.Interrupt) }) }},
}

func killDrover(r *trial) { r.during(func(p *os.Process, _ <-chan struct{}) { _ = p.Kill() }) }

func killPrograms(r *trial) {
	r.during(func(*os.Process, <-chan struct{}) {
		for _, p := range r.processes("") {
			if pid, _ := strconv.Atoi(filepath.Base(p)); pid > 1 {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
}

func killDatabase(r *trial) {
	r.during(func(*os.Process, <-chan struct{}) { r.db.Kill() })
	must.NoError(r.t, r.db.Restart(r.t.Context()))
	r.drover("restore", "--all", "--dry-run") // finishes or undoes a switch, as the agent would
}

// killSSHD starts the server again at once, or leaves it down until the job gives up.
func killSSHD(r *trial) {
	server := r.bySSH()
	returns := r.IntN(3) > 0
	r.took *= 2

	r.during(func(*os.Process, <-chan struct{}) {
		server.Stop()
		if returns {
			server.start()
		}
	})

	server.Stop()
}

// cutNetwork drops packets for a second, or until the job gives up. That takes three minutes, so
// only longer series try it.
func (r *trial) cutNetwork(direction string) {
	server := r.bySSH()
	outage := time.Second
	r.took *= 2
	if r.IntN(3) > 0 && r.seed >= 5 {
		outage = 4 * time.Minute
	}

	r.during(func(_ *os.Process, ended <-chan struct{}) {
		defer server.cut(direction)()
		select {
		case <-ended:
		case <-time.After(outage):
		}
	})

	server.Stop()
}

// fill runs the job with less than room bytes free on a disk.
func (r *trial) fill(disk string, room int) {
	var stat unix.Statfs_t
	must.NoError(r.t, unix.Statfs(r.path(disk), &stat))
	resize := func(size any) {
		must.NoError(r.t, unix.Mount("", r.path(disk), "", unix.MS_REMOUNT, fmt.Sprint("size=", size)))
	}
	resize(int(stat.Blocks-stat.Bfree)*int(stat.Bsize) + r.IntN(room))
	r.undisturbed()
	resize("200M")
}

func fillLocal(r *trial) {
	switch {
	case r.job[0] == "run":
		r.fill("state", 700<<10)
	case r.job[0] == "restore" && r.IntN(2) == 0:
		r.fill("srv", 900<<10)
	default:
		r.fill("state", 40<<20)
	}
}

func changeByte(r *trial) {
	f := r.first.Stored()[r.IntN(4)]
	at := r.Int64N(f.Size)
	r.flip(f.Name, at)
	r.spoilt = true
	if r.job[0] == "run" {
		r.job[1] = "incremental"
	}

	says(r.t, r.undisturbed(), f.Name+" is damaged", fmt.Sprintf("in bytes %d to", at-at%f.Block))
	same(r.t, "the job passed", r.job[0] == "run", r.passed)
}

func wrongPassword(r *trial) {
	r.sql(`CREATE USER saver@localhost IDENTIFIED BY 'right # "one'; GRANT ALL ON *.* TO saver@localhost`)
	r.dbLines = "user saver\npassword_file " + r.path("password")
	r.sh("echo mistaken > password")

	output := r.undisturbed()
	if r.job[0] != "verify" {
		says(r.t, output, "check user and password_file")
		same(r.t, "the job passed, or showed the password", false, r.passed || strings.Contains(output, "mistaken"))
	}

	r.sh(`echo 'right # "one' > password`)
}

// setClock takes a backup while the clock is years off, and then puts the clock right. A test must
// not set the machine's clock: Drover gets another, and tar's snapshot file gets the date that tar
// would have written.
func setClock(r *trial) {
	off := time.Duration(r.IntN(7000)-2000) * 24 * time.Hour
	r.lines += "keep_full 1\nkeep_for 7d\n"
	m := r.runWithClock(catalog.Kinds[r.IntN(3)], off)
	same(r.t, "expired", nil, m.Removed)
	r.sh(fmt.Sprintf("sed -i '2s/^[0-9]*/%d/' state/backup/bases/%s/files.snar", time.Now().Add(off).Unix(), m.ID))
	if r.job[0] == "restore" {
		r.job = append(r.job, r.first.ID)
	}

	r.undisturbed()
	same(r.t, "the job passed", true, r.passed)
}
