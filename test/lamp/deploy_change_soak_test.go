//go:build lamp

package lamp

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// killedRuns kills apply and its ssh processes each time that it has finished some more tasks,
// until a run ends by itself.
const killedRuns = `set -m
for tasks in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
    : >log
    drover deploy apply >log 2>&1 </dev/null &
    until [ $(grep -c '^  done' log) -ge $((tasks % 5 + 2)) ] || ! kill -0 $! 2>/dev/null; do sleep 0.1; done
    sleep 0.$tasks
    kill -KILL -- -$! 2>/dev/null || break
    wait $! || true
    echo "killed after: $(tail -n 1 log)"
done
cat log
grep -q '^The site is up' log || { ! grep -q '^drover:' log && drover deploy apply; }`

// newerDrover makes the administrator's program another build.
const newerDrover = `cp /usr/sbin/drover /usr/sbin/drover.new; echo newer >>/usr/sbin/drover.new; mv /usr/sbin/drover.new /usr/sbin/drover`

// TestSoakDeployChanges builds a site in killed runs. It then grows, gets a newer Drover, shrinks,
// and loses its primary. Its backups are append-only all the while.
func TestSoakDeployChanges(t *testing.T) {
	s := bareMachines(t, "changes", 5, debian.Bookworm, true)
	defer logsOnFailure(t, s)
	deploy(t, s, strings.Replace(twoCommands("--app wordpress", 3), "drover deploy apply", "sed -i 's/^# append_only/append_only/' site.conf\n"+killedRuns, 1))
	expectAppendOnly(t, s, "rs3", 30)
	run(t, s, "rs1", writingPage)

	whileVisited(t, s, "rs4", "echo 'machine 192.0.2.14' >>site.conf; sed -i 's/^append_only 30d/append_only 45d/' site.conf\n"+killedRuns)
	expectMachines(t, s, "rs1", "rs2", "rs3", "rs4")
	expectAppendOnly(t, s, "rs3", 45)

	whileVisited(t, s, "rs4", newerDrover+"\nsed -i 's/^append_only/# &/' site.conf\ndrover deploy apply")
	expectAppendOnly(t, s, "rs3", 45) // without the line
	for _, node := range []string{"rs1", "rs2", "rs3", "rs4"} {
		run(t, s, node, `for pid in $(pgrep -f '^/usr/sbin/drover (agent|director|console)'); do tail -c 6 /proc/$pid/exe | grep -a newer; done`)
	}

	run(t, s, lab.Client, "sed -i 's/^# append_only/append_only/; s/^machine 192.0.2.14/& roles web,database,backup/' site.conf")
	whileVisited(t, s, "rs4", "sed -i '/^machine 192.0.2.13/d' site.conf\n"+killedRuns) // a voter, which stores the backups
	expectAppendOnly(t, s, "rs4", 45)
	expectMachines(t, s, "rs1", "rs2", "rs4")
	expectRetired(t, s, "rs3")

	must.NoError(t, s.StopServer(t.Context(), "rs1"))
	out, _ := tryDeploy(t, s, "drover deploy apply")
	expectText(t, out, "If a machine is gone for good, delete its line")
	awaitSuccess(t, s, "rs2", `drover mariadb status --json | grep '"writes": "protected"'`)
	whileVisited(t, s, "rs5", "sed -i 's/^machine 192.0.2.11/machine 192.0.2.15/' site.conf\ndrover deploy apply") // it keeps the name
	expectMachines(t, s, "rs2", "rs4", "rs5")
	expectUnchanged(t, s, "rs2", "rs4", "rs5")

	deploy(t, s, "sed -i 's/^append_only 45d/append_only off/' site.conf\ndrover deploy apply")
	if out, removed := removeBackup(t, s, "rs4"); !removed {
		t.Errorf("the repository is still append-only:\n%s", out)
	}
}

// removeBackup tries to remove a backup's record with the key of the database server rs2. It returns what sftp prints.
func removeBackup(t *testing.T, s lamp.Site, store string) (out string, removed bool) {
	t.Helper()
	file := strings.Fields(run(t, s, store, "ls /srv/backups/site/*/backup.json"))[0]
	out = run(t, s, "rs2", fmt.Sprintf("echo rm %s | sftp -b - -i /etc/drover/backup.ssh -o UserKnownHostsFile=/etc/drover/backup.known_hosts backups@%v 2>&1 || true",
		file, s.Topology.Addr(store, lab.V4)))
	return out, !strings.Contains(run(t, s, store, "find /srv/backups/site -name backup.json"), file)
}

func expectAppendOnly(t *testing.T, s lamp.Site, store string, days int) {
	t.Helper()

	expectText(t, run(t, s, store, "drover backup append-only /srv/backups/site"), fmt.Sprintf("keeps %d days", days))
	out, removed := removeBackup(t, s, store)
	if removed {
		t.Fatalf("a server has removed a backup from %s", store)
	}

	expectText(t, out, "delete.*Permission denied")
}

// withSudo closes root's login by SSH, and gives the user admin the key.
const withSudo = `apt-get update -qq; apt-get install -qq sudo
useradd -m admin; echo 'admin:it'\''s $ecret' | chpasswd
install -d -o admin ~admin/.ssh; install -o admin .ssh/authorized_keys ~admin/.ssh; rm .ssh/authorized_keys
echo 'echo Welcome' >~admin/.bashrc; chsh -s /bin/bash admin
`

// jumpConfig reaches three machines through the fourth.
const jumpConfig = `cat >jump.conf <<'END'
Host one two three
    User admin
    ProxyJump gate
Host one
    HostName 192.0.2.11
Host two
    HostName 192.0.2.12
Host three
    HostName 192.0.2.13
Host gate
    HostName 192.0.2.14
END
echo 'it'\''s $ecret' >password
mkdir -p .ssh
`

// TestSoakDeployPair sets two machines up through a jump host with sudo, and replaces the primary,
// which is the only voter.
func TestSoakDeployPair(t *testing.T) {
	s := bareMachines(t, "pair", 4, debian.Trixie, true)
	defer logsOnFailure(t, s)
	run(t, s, "rs1", withSudo+"echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
	for _, node := range []string{"rs2", "rs3"} {
		run(t, s, node, withSudo+"echo 'admin ALL=(ALL) ALL' >/etc/sudoers.d/admin")
	}
	const begin = "drover deploy init -F jump.conf --vip 192.0.2.100 --app wordpress one two"
	out, _ := tryDeploy(t, s, jumpConfig+"ssh-keyscan 192.0.2.14 >.ssh/known_hosts\n"+begin)
	expectText(t, out, "Host key verification failed")
	out, _ = tryDeploy(t, s, "ssh-keyscan 192.0.2.11 192.0.2.12 192.0.2.13 192.0.2.14 >.ssh/known_hosts\n"+begin)
	expectText(t, out, "two: log in:\n.*a password is required.*--sudo-password-file")

	const apply = "\ndrover deploy apply -F jump.conf --sudo-password-file password"
	deploy(t, s, begin+" --sudo-password-file password"+apply)
	run(t, s, "rs1", writingPage)
	whileVisited(t, s, "rs3", "sed -i 's/^machine 192.0.2.11 name rs1/machine 192.0.2.13/; s/ssh one/ssh three/' site.conf"+apply)
	expectMachines(t, s, "rs2", "rs3")
	expectRetired(t, s, "rs1")
}
