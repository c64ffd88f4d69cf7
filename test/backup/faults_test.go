package backup

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/must"
)

var (
	runs      = flag.Int("runs", 1, "how many runs TestFaults makes")
	firstSeed = flag.Int("seed", 0, "the seed of its first run")
)

// TestFaults takes a backup, changes the site, and lets one fault hit a backup, a verify or a
// restore. The site must then be old or new, the next backup must work, and every backup that
// verify passes must restore exactly.
func TestFaults(t *testing.T) {
	t.Parallel()

	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		fault := faults[seed%len(faults)]
		job := []string{"restore", "run", "verify"}[seed%3]
		t.Run(fmt.Sprint(seed, " ", fault.name, " in ", job), func(t *testing.T) {
			t.Parallel()
			r := newTrial(t, seed, job)
			fault.strike(r)
			r.checkSite()
			r.checkBackups()
		})
	}
}

// A trial is one run.
type trial struct {
	*site
	*rand.Rand
	seed   int
	job    []string
	first  backup.Made
	took   time.Duration     // by the first backup
	dumps  map[string]string // by the name of the copy of the files
	passed bool              // the job ended with status 0
	spoilt bool              // the first backup was damaged
}

func newTrial(t *testing.T, seed int, job string) *trial {
	r := &trial{site: newShop(t), seed: seed, Rand: rand.New(rand.NewPCG(uint64(seed), 0)), dumps: map[string]string{}}
	r.job = map[string][]string{"run": {"run", r.pick("full", "differential", "incremental")}, "verify": {"verify"}, "restore": {"restore", "--all"}}[job]

	for _, disk := range []string{"repo", "state", "srv"} {
		r.mount(disk, "200M")
	}

	if r.IntN(2) == 0 {
		r.encrypt()
		r.lines += "identity " + r.path("key") + "\n"
	}

	r.change("first")
	started := time.Now()
	r.first = r.run("full")
	r.took = time.Since(started)
	r.change("second")

	return r
}

func (r *trial) pick(from ...string) string { return from[r.IntN(len(from))] }

// change changes files and rows, and remembers the result under a name.
func (r *trial) change(name string) {
	script := "mkdir -p srv/www; cd srv/www; head -c 900000 /dev/urandom > big; "
	for range 8 {
		script += fmt.Sprintf("a=%d b=%d; { %s; } 2>/dev/null || true; ", r.IntN(4), r.IntN(4),
			r.pick("mkdir -p $a/$b; echo $$ > $a/$b/f", "echo $$ >> $a", "mv $a $b", "rm -r $a", "ln $a $b.hard", "ln -sfn $a $b.soft", "setfacl -m u:33:rw $a"))
	}

	r.sh(script)
	r.sql(fmt.Sprintf("USE shop; DELETE FROM orders WHERE id%%50=%d; INSERT orders (note) VALUES ('%s'); CREATE TABLE `%[2]s` SELECT 1 n",
		r.IntN(50), name))
	r.keep(name)
	r.dumps[name] = r.dump()
}

// during runs the job and calls hit at a random moment of it. It returns the job's output.
func (r *trial) during(hit func(drover *os.Process, ended <-chan struct{})) string {
	cmd, stdout, stderr := r.start(append([]string{"backup"}, r.job...)...)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.passed = cmd.Wait() == nil
	}()

	share := r.Float64() * map[string]float64{"run": 1, "verify": 1.2, "restore": 1.7}[r.job[0]] // about their lengths
	select {
	case <-ended:
	case <-time.After(time.Duration(share * float64(r.took))):
	}

	hit(cmd.Process, ended)
	select {
	case <-ended:
	case <-time.After(3 * time.Minute):
		r.t.Fatal("the job hangs")
	}

	output := stdout.String() + stderr.String()
	r.t.Logf("job: %v: %s", cmd.ProcessState, strings.Join(strings.Fields(output), " "))
	if cmd.ProcessState.ExitCode() > 1 {
		r.t.Fatal("want exit status 0 or 1")
	}

	return output
}

func (r *trial) undisturbed() string { return r.during(func(*os.Process, <-chan struct{}) {}) }

func (r *trial) checkSite() {
	must.Eventually(r.t, "drover's programs have ended", func() bool { return r.processes("") == nil })
	r.settle()

	files, rows := "second", "second"
	if r.job[0] == "restore" && (r.passed || r.differs("first") == "") {
		files = "first"
	}
	if r.job[0] == "restore" && (r.passed || r.dump() == r.dumps["first"]) {
		rows = "first"
	}

	same(r.t, "files after the fault", "", r.differs(files))
	same(r.t, "shop after the fault", r.dumps[rows], r.dump())
}

func (r *trial) checkBackups() {
	r.repository = r.path("repo")
	r.change("third")
	states := map[string]string{r.first.ID: "first", r.run("incremental").ID: "third"}
	same(r.t, "left behind", "", r.sql("SHOW DATABASES LIKE 'drover_new%'")+
		r.sh("find srv state -name new -o -name 'drover-*' -o -name 'restore-*.json'; for b in repo/2*; do test -e $b/backup.json || echo $b; done"))

	cmd, stdout, _ := r.start("backup", "verify", "all", "--json", "--depth=hashes") // the weakest verdict must be enough
	_ = cmd.Wait()
	var results []backup.Verified
	must.NoError(r.t, json.Unmarshal(stdout.Bytes(), &results))

	for _, v := range results {
		if broken := r.spoilt && v.ID == r.first.ID; broken != (v.Problem != "") {
			r.t.Fatalf("%s: damaged: %t, but verify says %q", v.ID, broken, v.Problem)
		} else if broken {
			continue
		}

		state := cmp.Or(states[v.ID], "second")
		r.drover("restore", "--all", v.ID)
		if state != "second" || !v.Lacks.Has(catalog.NoFolder) { // only that one may be incomplete
			same(r.t, "files of "+v.ID, "", r.differs(state))
		}
		if state != "second" || !v.Lacks.Has(catalog.NoDatabase) {
			same(r.t, "shop of "+v.ID, r.dumps[state], r.dump())
		}

		r.t.Log("restored", v.ID)
	}
}
