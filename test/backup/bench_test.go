//go:build bench

package backup

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// The plain programs, without notes and without comparing.
const (
	plainBackup = `tar -c --format=posix --acls --xattrs -g plain/snar srv/www | zstd -q | tee plain/files | sha256sum
		mariadb-backup --no-defaults --backup -uroot -S $PWD/db/socket --stream=mbstream --target-dir=plain/tmp | zstd -q | tee plain/db | sha256sum`
	plainRestore = `cd plain; sha256sum files db; zstd -dc files | tar -xG --acls --xattrs; mkdir data; zstd -dc db | mbstream -x -C data
		mariadb-backup --no-defaults --prepare --target-dir=$PWD/data`
)

// TestBench measures what the proof costs, beside the programs that Drover runs.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(5)
	must.NoError(t, err)
	s := newShop(t)
	s.sh("head -c 75M /dev/urandom | base64 | split -b 20K -a 4 - srv/www/page")
	s.sql("USE shop; CREATE TABLE big (id INT PRIMARY KEY) SELECT seq id, MD5(seq) a, SHA2(seq, 512) b FROM seq_1_to_400000")

	var ours, plain [3]rounds.Values
	measure := func(into *[3]rounds.Values, backUp, restore func()) {
		took, stall := s.whileWriting(backUp)
		started := time.Now()
		restore()
		for i, d := range []time.Duration{took, stall, time.Since(started)} {
			into[i] = append(into[i], d.Seconds())
		}
	}

	for range options.Rounds {
		s.sh("rm -rf plain repo look; mkdir plain")
		s.sql("RESET MASTER")
		measure(&ours, func() { s.run("full") }, func() { s.drover("restore", "--into=look") })
		measure(&plain, func() { s.sh(plainBackup) }, func() { s.sh(plainRestore) })
	}

	table := rounds.Table{Title: "5,200 files (100 MiB) and 400,000 rows, on tmpfs", Columns: []string{"seconds", "Drover", "plain programs", "ratio"}}
	for i, name := range []string{"full backup", "longest INSERT during it", "restore into a folder"} {
		table.Row(map[string]any{"case": name, "drover": ours[i], "plain": plain[i]}, name, ours[i].Text(2), plain[i].Text(2), ours[i].Over(plain[i]).Text(2))
	}

	must.NoError(t, table.Print(os.Stdout))
}

// whileWriting times a job, and the slowest of the writes that run beside it.
func (s *site) whileWriting(job func()) (took, stall time.Duration) {
	slowest := make(chan time.Duration)
	go func() {
		for longest := time.Duration(0); ; {
			started := time.Now()
			_, _ = s.db.DB.Exec("INSERT shop.orders () VALUES ()")
			longest = max(longest, time.Since(started))
			select {
			case slowest <- longest:
				return
			case <-time.After(10 * time.Millisecond):
			}
		}
	}()

	started := time.Now()
	job()
	return time.Since(started), <-slowest
}
