package cluster

import (
	"fmt"
	"net/netip"
	"os"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/sshd"
	"github.com/drover-lvs/drover/test/release"
)

// underLocks runs a command while one lock is held, and another is taken again and again. It fails if either fails.
const underLocks = `rm -f ended
(until [ -e ended ]; do drover lock busy -- true; sleep 0.1; done) &
trap 'touch ended' EXIT
drover lock held -- %s
touch ended
wait $!`

func TestSlowRotateCA(t *testing.T) {
	t.Parallel()
	s := Up(t, "lvs1:director", "rs1:server")
	lvs1, rs1 := s.Machines[0], s.Machines[1]
	rotate := func(flags string) {
		t.Helper()
		lvs1.Run("cp cluster/ca.pem old.pem")
		t.Log(lvs1.Run(fmt.Sprintf(underLocks, "drover cluster rotate-ca "+flags), "Replaced the CA"))
	}

	rs1.StopAgent(syscall.SIGKILL)
	lvs1.Fails("drover cluster rotate-ca", "--without rs1")
	rotate("--without rs1")
	lvs1.Run("drover machines key .")
	lvs1.Await("drover cluster secrets", "director.key same")
	lvs1.Run("drover cluster rotate --without rs1", "Replaced sync.key, director.key, agent.key")
	rs1.StartAgent()
	rs1.Await("drover cluster secrets", "agent.key same")

	s.Add("lvs2").Join(lvs1, "director") // the only voter gets peers
	s.Settle()
	rotate("")
	for _, m := range s.Machines {
		m.Run("openssl verify -CAfile ../lvs1/cluster/ca.pem cluster/machine.pem; cmp ../lvs1/cluster/ca.pem cluster/ca.pem")
		m.Fails("openssl verify -CAfile ../lvs1/old.pem cluster/machine.pem")
	}
	s.Settle()
}

func TestSlowRotationNamesOldMember(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	lvs1, rs1 := s.Machines[0], s.Machines[1]
	rs1.restartAs(release.Program(t, release.V030))
	lvs1.Await("! drover cluster rotate", "rs1 runs Drover 0.3.0")
	lvs1.Fails("drover cluster rotate-ca --without rs1", "rs1 runs Drover 0.3.0")
	if _, err := os.Stat(lvs1.Home + "/sync.key.next"); err == nil {
		t.Error("the rotation has begun")
	}
}

// ownAccounts runs the agent with another /etc/passwd.
const ownAccounts = `#!/bin/sh
exec unshare -m sh -ec 'mount --bind passwd /etc/passwd; exec "$@"' - %s "$@"
`

func TestSlowRotateBackupKey(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "db1:database")
	store, db1 := s.Machines[0], s.Machines[1]
	server, err := sshd.Start(t.Context(), sshd.Options{Folder: store.Home + "/.ssh", Listen: netip.AddrPortFrom(store.Addr, 22), Start: store.Start})
	s.Must(err)
	t.Cleanup(server.Stop)

	s.Must(os.WriteFile(db1.Home+"/hosts", []byte(server.KnownHost), 0o600))
	db1.Run(`mkdir www repository; echo page >www/index; ssh-keygen -q -t ed25519 -N '' -f backup.ssh; cp backup.ssh old
		echo "restrict $(cat backup.ssh.pub)" >` + server.AuthorizedKeys + `
		echo "backup {
			repository ssh://root@192.0.2.1$PWD/repository {
				key $PWD/backup.ssh
				known_hosts $PWD/hosts
			}
			folder $PWD/www
		}" >>drover.conf; drover agent reload`)

	db1.Await("drover cluster secrets", "backup.ssh same")
	const login = "sftp -F none -b /dev/null -oIdentitiesOnly=yes -oUserKnownHostsFile=hosts -i %s root@192.0.2.1"

	store.Fails("drover cluster rotate", "refuses the new key", "not finished with backup.ssh") // it has no account backups
	db1.Run(fmt.Sprintf(login, "backup.ssh"))

	store.StopAgent(syscall.SIGINT)
	store.Program = store.Home + "/agent"
	store.Run("echo backups:x:0:0::$PWD:/bin/sh >passwd; install /dev/stdin agent <<'END'\n" + fmt.Sprintf(ownAccounts, Program) + "END")
	store.StartAgent()
	s.Settle()
	store.Run("drover cluster rotate", "Replaced sync.key, backup.ssh")
	db1.Run(fmt.Sprintf(login, "backup.ssh"))
	db1.Fails(fmt.Sprintf(login, "old"), "Permission denied")
}
