package cluster

import (
	"crypto/tls"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
)

// fence takes a lock, and returns its fencing token.
func (m *Machine) fence() int64 {
	m.site.t.Helper()
	m.Await("echo printenv DROVER_LOCK_TOKEN > job; chmod +x job; drover lock job -- ./job > token") // a script needs no #!
	token, err := strconv.ParseInt(strings.TrimSpace(m.Run("cat token")), 10, 64)
	m.site.Must(err)
	return token
}

// store returns a client of this voter's etcd, with the voter's identity. A relay leads into its network namespace.
func (m *Machine) store() store.Store {
	session, err := cluster.OpenOn(m.Folder, memory.New().Client())
	m.site.Must(err)
	defer session.Close()

	config, err := session.OpenTLS()
	m.site.Must(err)
	config.InsecureSkipVerify = true // the certificate does not name the relay

	address := session.Self().EtcdAddress().String()
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	m.site.Must(err)

	go func() {
		for near, err := relay.Accept(); err == nil; near, err = relay.Accept() {
			var far net.Conn
			if m.Do(func() (err error) { far, err = net.Dial("tcp", address); return err }) != nil {
				near.Close()
				continue
			}

			go func() {
				_, _ = io.Copy(far, near)
				far.Close()
			}()

			go func() {
				_, _ = io.Copy(near, far)
				near.Close()
			}()
		}
	}()

	client := etcd.Dial(etcd.Options{
		Endpoints: func() []string { return []string{relay.Addr().String()} }, TLS: func() (*tls.Config, error) { return config, nil },
	})
	m.site.t.Cleanup(func() {
		client.Close()
		relay.Close()
	})

	return client
}

func TestSlowLostQuorum(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server", "rs2:server")
	lvs1 := s.Machines[0]
	rs1 := s.Machines[1]
	rs2 := s.Machines[2]

	lvs1.Fails("drover cluster recover", "nothing to recover")
	lvs1.Await("grep -q " + rs2.Status().Self + " cluster/seen.json")
	before := rs1.fence()

	// The two lost voters go on with a quorum of their own once they are back, unless they drop their data.
	rs1.StopAgent(syscall.SIGKILL)
	rs2.StopAgent(syscall.SIGKILL)
	lvs1.Await("! drover cluster status --check", "This is how it was", "rs2 m-", "was up", "no quorum", "1 of 3", "drover cluster recover")
	lvs1.Run("drover cluster recover", "has a quorum again")
	lvs1.Run("drover cluster status", "paused")

	after := lvs1.fence()
	if after <= before {
		t.Errorf("fencing token %d after the recovery, want more than %d", after, before)
	}

	rs1.StartAgent()
	rs2.StartAgent()
	lvs1.Run("drover cluster resume")
	s.Settle()
	lvs1.awaitVoters("lvs1", "rs1", "rs2")
	if token := rs2.fence(); token <= after {
		t.Errorf("rs2 got the fencing token %d, want more than %d: it uses the old etcd", token, after)
	}
}

func TestSlowRestore(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	lvs1, rs1 := s.Machines[0], s.Machines[1]
	rs1.Await("drover cluster backup --list", "-hourly.db")
	lvs1.Run("echo 'correct horse' > pw; drover cluster backup --export ../cluster.zip --password-file pw")

	state := lvs1.store()
	put := func(value string) {
		s.Eventually(func() error {
			_, err := state.Commit(t.Context(), store.Txn{Put: map[string][]byte{"test": []byte(value)}})
			return err
		})
	}

	put("before the backup")
	lvs1.Run("cp $(drover cluster backup | cut -d' ' -f2) saved.db; head -c 9000 saved.db > short.db")
	rs2 := s.Add("rs2")
	rs2.Join(lvs1, "witness") // after both backups
	s.Settle()
	put("after the backup")

	lvs1.Fails("drover cluster restore saved.db", "--force")
	lvs1.Fails("drover cluster restore --force short.db", "is damaged")
	rs1.Fails("drover cluster restore --force", "only a director")
	s.Settle(lvs1)
	lvs1.Run("drover cluster restore --force saved.db; drover cluster resume")
	if v, err := state.Get(t.Context(), "test"); err != nil || string(v.Data) != "before the backup" {
		t.Errorf("the restored state has %q, %v", v.Data, err)
	}

	rs2.Await("drover cluster status --check", "3 machines and 3 voters")

	// The only director loses its disk, while it is the only voter.
	rs2.StopAgent(syscall.SIGKILL)
	lvs1.Await("drover cluster remove --force rs2")
	rs1.Await("drover cluster status --check", "2 machines and 1 voter")
	lvs1.StopAgent(syscall.SIGKILL)
	lvs1.Run("rm -r cluster")
	lvs1.StartAgent()
	lvs1.Fails("echo wrong > bad; drover cluster restore ../cluster.zip --password-file bad", "is wrong")
	lvs1.Run("test ! -e cluster; drover cluster restore ../cluster.zip --password-file pw; drover cluster resume", "taken the place")
	s.Settle(lvs1, rs1)

	rs2.StartAgent() // the export is older than its removal, which holds all the same
	rs2.Await(`test -z "$(ls cluster)"`)
}
