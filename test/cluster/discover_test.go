package cluster

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

const discoverConf = `virtual_server 192.0.2.100 80 {
    lb_algo rr
    lb_kind DR
    protocol TCP
    delay_loop 1
}
drover {
    machines { }
    discover web {
        service 192.0.2.100 80
        network 192.0.2.0/24
        real_server {
            weight 5
            HTTP_GET { url { path / } }
        }
    }
}
`

// startFindingDirector starts a director on keepalived.conf, and returns a function that stops it.
func (m *Machine) startFindingDirector() (stop func()) {
	log, err := os.OpenFile(m.Home+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	m.site.Must(err)
	defer log.Close()

	director := exec.Command(Program, "director", "-l", "-f", m.Home+"/keepalived.conf")
	director.Stdout = log
	director.Stderr = log
	m.site.Must(m.Start(director))

	stop = func() {
		_ = director.Process.Signal(syscall.SIGTERM)
		_ = director.Wait()
	}
	m.site.t.Cleanup(stop)

	m.Await("drover status")
	return stop
}

func TestSlowServersAddThemselves(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director")
	lvs := s.Machines[0]
	client := s.Add("client")

	s.Must(os.WriteFile(lvs.Home+"/keepalived.conf", []byte(discoverConf), 0o644))
	lvs.Run("ip address add 192.0.2.100/32 dev eth0")
	t.Cleanup(func() {
		lvs.Run("drover datapath unload")
		s.Must(pins.Unmount())
	})

	stop := lvs.startFindingDirector()
	addWeb := func(name string) *Machine {
		m := s.Add(name, "realserver { vip 192.0.2.100 }", "directors { name "+name+" }", "offer { name web }")
		t.Cleanup(func() {
			m.StopAgent(syscall.SIGKILL)
			m.Run("drover agent --clear --state state")
		})

		var l net.Listener
		s.Must(m.Do(func() (err error) {
			l, err = net.Listen("tcp", ":80")
			return err
		}))

		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(name + "\n")) })}
		go func() { _ = server.Serve(l) }()
		t.Cleanup(func() { server.Close() })

		m.Join(lvs, "server")
		return m
	}

	web1, web2 := addWeb("web1"), addWeb("web2")
	const visit = `for i in 1 2; do exec 3<>/dev/tcp/192.0.2.100/80; printf 'GET / HTTP/1.0\r\n\r\n' >&3; tail -n 1 <&3; done | sort`
	lvs.Await("drover status", "2 of 2 up", "ago by web1", "ago by web2")
	client.Await(visit, "web1 web2")
	lvs.Await("drover machines", "web2 192.0.2.4 answers")
	lvs.Run("drover plan -f keepalived.conf", "0 virtual servers would change")
	lvs.Run("drover config show --effective | tee all.conf; drover config check all.conf", "real_server 192.0.2.4 80 { # found", "2 real servers")
	lvs.Run("drover server weight 192.0.2.3 7; drover ipvsadm -Ln", "192.0.2.3:80 Route 7")
	lvs.Await("drover doctor || true", "2 real servers")

	web2.Run("drover agent drain", "is drained")
	lvs.Await("drover status", "by web2, away")
	client.Run(visit, "web1 web1")
	web2.Run("drover agent drain --cancel")

	s.Settle(lvs, web1, web2)
	lvs.Run("drover server forget web2", "removed from discover web")
	lvs.Await("drover status", "1 of 1 up")

	for _, m := range []*Machine{lvs, web1, web2} { // and etcd with them
		m.StopAgent(syscall.SIGKILL)
	}

	stop()
	lvs.Run("drover ipvsadm -C")
	lvs.startFindingDirector()
	lvs.Await("drover status", "1 of 1 up", "can't follow the servers of discover web")
	client.Await(visit, "web1 web1")
}
