package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

const pairConfig = `global_defs {
    router_id %[1]s
}
vrrp_instance site {
    state %[2]s
    interface eth0
    virtual_router_id 51
    priority %[3]d
    unicast_peer {
        %[4]s
    }
    virtual_ipaddress {
        192.0.2.100
    }
}
virtual_server 192.0.2.100 80 {
    protocol TCP
    lb_kind DR
    lb_algo rr
    real_server 192.0.2.3 80 {
        weight 1
    }
}
`

// serve runs a drover command on the machine until the returned function kills it, or the test ends.
func (m *Machine) serve(args ...string) (kill func()) {
	m.site.t.Helper()

	log, err := os.OpenFile(m.Home+".log", os.O_WRONLY|os.O_APPEND, 0)
	m.site.Must(err)
	defer log.Close()

	cmd := exec.Command(Program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append(os.Environ(), "STATE_DIRECTORY="+m.Home)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	m.site.Must(m.Start(cmd))

	end := func(signal syscall.Signal) {
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
	}
	m.site.t.Cleanup(func() { end(syscall.SIGTERM) })

	return func() { end(syscall.SIGKILL) }
}

func (m *Machine) startDirector() (kill func()) {
	m.site.t.Helper()
	kill = m.serve("director", "-l", "-f", filepath.Join(m.Home, "k.conf"), "-i", m.Name)
	m.Await("drover config status --json | grep director")
	return kill
}

// TestSlowOneConfiguration runs the commands of "Share the configuration" in docs/guide/cluster.md on a real pair.
func TestSlowOneConfiguration(t *testing.T) {
	t.Parallel()

	s := Up(t, "lb1:director", "lb2:director", "web:server")
	t.Cleanup(func() { s.Must(pins.Unmount()) })

	lb1, lb2 := s.Machines[0], s.Machines[1]
	for m, text := range map[*Machine]string{
		lb1: fmt.Sprintf(pairConfig, "lb1", "MASTER", 150, lb2.Addr), lb2: fmt.Sprintf(pairConfig, "lb2", "BACKUP", 100, lb1.Addr),
	} {
		s.Must(os.WriteFile(filepath.Join(m.Home, "k.conf"), []byte(text), 0o600))
		t.Cleanup(func() { m.Run("drover datapath unload") })
	}

	lb1.startDirector()
	kill := lb2.startDirector()
	const model = "drover config show -f k.conf -i lb2"

	change := func(from, to, flags string) string {
		return fmt.Sprintf("drover config get | sed 's/algo %s/algo %s/' > new.conf; drover config apply new.conf %s",
			from, to, flags)
	}

	before := lb2.Run(model)
	lb1.Await("drover config share --dry-run", "@lb1 priority 150 @lb2 priority 100")
	lb1.Run("drover config share", "merged the files of lb1, lb2", "lb1 in force lb2 in force")
	if after := lb2.Run("cmp k.conf ../lb1/k.conf; " + model); after != before {
		t.Errorf("lb2 read\n%s\nand reads\n%s", before, after)
	}

	lb2.Run(change("rr", "wlc", "--confirm 10m"), "lb1 in force lb2 in force")
	lb1.Run("drover config confirm; drover ipvsadm -Ln; drover config history; drover changes",
		"192.0.2.100:80 wlc", "applied root on lb2", "root changed the shared configuration on lb2")

	lb2.Run("echo '# by hand' >> k.conf")
	lb1.Await("drover status || true", "The configuration of lb2 was edited by hand")
	lb1.Fails(change("wlc", "lc", ""), "lb2: its file was edited by hand")
	lb2.Run("grep 'by hand' k.conf; drover config take", "lb2 in force")

	sharedAccounts(s, lb1, lb2)

	kill()
	lb1.Run(change("wlc", "lc", ""), "lb1 in force lb2 away")
	lb2.startDirector()
	lb2.Await("drover config status; drover ipvsadm -Ln", "192.0.2.100:80 lc")

	lb2.Cut(true)
	lb2.Await("! drover config status", "no quorum")
	lb2.Fails(change("lc", "sh", ""), "--local")
	lb2.Run("drover config apply new.conf --local")
	lb2.Run(ask+`ask login '{"user":"admin","password":"password of lb1"}'`, "200")
	lb2.Cut(false)
	lb2.Await("drover config share")
	lb1.Await("drover config status; drover ipvsadm -Ln", "192.0.2.100:80 sh")
}

// ask defines a shell function that sends a request to the machine's console, and prints the HTTP status.
const ask = `ask() { curl -sk -b jar -c jar -w ' %{http_code}' -H 'Content-Type: application/json' "https://127.0.0.1:8443/console/$1" -d "$2" "${@:3}"; }; `

func sharedAccounts(s *Site, lb1, lb2 *Machine) {
	s.t.Helper()

	for _, m := range []*Machine{lb1, lb2} {
		m.serve("console", "-l", "--state", "console", "--listen", "127.0.0.1:8443")
		m.Await("drover console setup --state console")
		m.Await(ask+`token=$(drover console setup --state console | awk '/token/ {print $3}')
			ask setup '{"token":"'$token'","user":"admin","password":"password of `+m.Name+`"}'`, "200")
	}

	lb1.Run("drover console share --state console")
	lb2.Run("drover console share --state console", "user admin@lb2 administer here, renamed from admin")
	lb2.Run(ask+`ask login '{"user":"admin@lb2","password":"password of lb2"}'; ask users '' -X GET`, `"name":"admin@lb2"`)
	lb2.Run(ask+`curl -sk -b jar -w ' %{http_code}' https://127.0.0.1:8443/v1/accounts`, "403")
	lb1.Run(ask+`ask 'users?name=admin@lb2' '' -X DELETE`, "200")
	lb2.Await(ask+`ask users '' -X GET`, "401")
}
