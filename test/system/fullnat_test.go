package system

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

const localGroup = "local_address_group local {\n 192.0.2.200\n 2001:db8:2::200 dpdk0\n}\n"

// fullNATService returns a virtual server with one FULLNAT server. lines go into its block, and
// check into the server's.
func fullNATService(vip, protocol, lines, server, check string) string {
	return fmt.Sprintf("virtual_server %s {\n protocol %s\n lb_algo rr\n lb_kind FNAT\n delay_loop 0.2\n %s\n real_server %s {\n %s\n }\n}\n",
		vip, protocol, lines, server, check)
}

// clientSeen returns the client's address as the server behind a VIP reports it.
func (c *cluster) clientSeen(f lab.Family, port uint16) (string, error) {
	_, body, err := c.ask(http.MethodGet, "http://"+c.vip(f, port)+"/", nil)
	if words := strings.Fields(string(body)); err == nil && len(words) > 2 {
		client, err := netip.ParseAddrPort(strings.TrimSuffix(words[2], ","))
		return client.Addr().String(), err
	}
	return string(body), err
}

// awaitOutput waits until the output of a command on the director has a text, or lacks it.
func (c *cluster) awaitOutput(line, text string, has bool) {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		if out, err := c.try(lab.Director, line); strings.Contains(out, text) != has {
			return fmt.Sprintf("%s: has %q: %t, %v\n%s", line, text, !has, err, out)
		}
		return ""
	})
}

// TestFullNAT runs a director in front of unchanged servers: behind a router, and on the clients' own network.
func TestFullNAT(t *testing.T) {
	for layout, servers := range map[lab.Layout][2]string{
		lab.Remote: {"198.51.100.11", "2001:db8:3::11"},
		lab.OneArm: {"192.0.2.11", "2001:db8:2::11"},
	} {
		t.Run(string(layout), func(t *testing.T) {
			tier.Case(t, layout == lab.OneArm)
			t.Parallel()

			const grouped, tcpCheck = "laddr_group_name local", "TCP_CHECK {\n }"
			own := fullNATService("192.0.2.100 81", "TCP", "", servers[0]+" 8080", tcpCheck)
			c, file := directed(t, lab.Config{Mode: lab.FNAT, Layout: layout, Family: lab.Both}, localGroup+own+
				fullNATService("192.0.2.100 80", "TCP", grouped, servers[0]+" 8080", tcpCheck)+
				fullNATService("192.0.2.100 53", "UDP", grouped, servers[0]+" 53", "")+
				fullNATService("2001:db8:2::100 80", "TCP", grouped, servers[0]+" 8080", tcpCheck)+
				fullNATService("2001:db8:2::100 81", "TCP", grouped, servers[1]+" 8080", tcpCheck))

			c.awaitOutput("ip -6 address show dev eth0", "2001:db8:2::200/128", true)

			for _, row := range []struct {
				name   string
				family lab.Family
				port   uint16
				want   string
			}{
				{"IPv4", lab.V4, 80, "192.0.2.200"},
				{"without a group", lab.V4, 81, "192.0.2.1"},
				{"NAT64", lab.V6, 80, "192.0.2.200"},
				{"IPv6", lab.V6, 81, "2001:db8:2::200"},
			} {
				if got, err := c.clientSeen(row.family, row.port); err != nil || got != row.want {
					t.Errorf("%s: the server saw %s, %v; want %s", row.name, got, err, row.want)
				}
			}

			for _, f := range []lab.Family{lab.V4, lab.V6} {
				if _, err := c.transfer(f); err != nil {
					t.Errorf("%s: %v", f, err)
				}
			}

			if got, err := c.echo(lab.V4, "hello"); err != nil || got != "rs1 hello" {
				t.Errorf("UDP: %q, %v", got, err)
			}

			c.awaitOutput("drover status", "All is well", true)

			saved := filepath.Join(t.TempDir(), "saved")
			before := c.ipvsadm("-Sn")
			must.NoError(t, os.WriteFile(saved, []byte(c.run(lab.Director, "drover save")), 0o600))
			c.ipvsadm("-Q -t 192.0.2.100:80 -z 192.0.2.200")
			c.run(lab.Director, "drover restore "+saved)
			check(t, "restored", before, c.ipvsadm("-Sn"))

			must.NoError(t, os.WriteFile(file, []byte(own), 0o644))
			c.signal(c.process(lab.Director), unix.SIGHUP)
			c.awaitOutput("ip address show", "200/", false)
		})
	}
}

func TestSlowFullNAT(t *testing.T) {
	tier.Slow(t)
	TestFullNAT(t)
}

// TestSlowFullNATPortsRunOut leaves FULLNAT 4,096 ports, and opens more flows than that.
func TestSlowFullNATPortsRunOut(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	const metrics = "drover {\n metrics 127.0.0.1:9650\n}\n"
	c, file := directed(t, lab.Config{Mode: lab.FNAT}, metrics)
	err := c.Do(lab.Director, func() error {
		return os.WriteFile("/proc/sys/net/ipv4/ip_local_port_range", []byte("1024 61439"), 0o600)
	})
	if err == nil {
		err = os.WriteFile(file, []byte(metrics+fullNATService("192.0.2.100 53", "UDP", "", "198.51.100.11 53", "")), 0o644)
	}

	must.NoError(t, err)
	c.signal(c.process(lab.Director), unix.SIGHUP)
	c.awaitOutput("ipvsadm -Ln", "FullNat", true)

	port := 1024
	eventually(t, limit, func() string {
		err := c.Do(lab.Client, func() error {
			for range 1000 {
				port = 1025 + (port-1024)%60000
				conn, err := net.DialUDP("udp", &net.UDPAddr{Port: port}, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(c.vip(lab.V4, echoPort))))
				if err != nil {
					return err
				}

				_, _ = conn.Write([]byte("x")) // a lost datagram only takes another round
				conn.Close()
			}

			return nil
		})

		if out, _ := c.try(lab.Director, "drover status"); !strings.Contains(out, "FULLNAT has no free port") {
			return fmt.Sprintf("the verdict misses it: %v\n%s", err, out)
		}

		return ""
	})

	for line := range strings.Lines(c.run(lab.Director, "curl -s --noproxy * http://127.0.0.1:9650/metrics")) {
		if strings.Contains(line, `"no_port"`) && !strings.HasSuffix(line, " 0\n") {
			return
		}
	}

	t.Error("no metric counts the drops")
}

// TestSlowFullNATProxyProtocol puts an nginx that demands a PROXY header behind a director that checks it by HTTP.
func TestSlowFullNATProxyProtocol(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	const lines, httpCheck = "alpha\n warmup 0\n syn_proxy\n proxy_protocol v2\n laddr_group_name local", "HTTP_GET {\n url {\n path /\n }\n }"
	c, _ := directed(t, lab.Config{Mode: lab.FNAT, Family: lab.Both}, localGroup+
		fullNATService("192.0.2.100 80", "TCP", lines, "198.51.100.11 8081", httpCheck)+
		fullNATService("2001:db8:2::100 80", "TCP", lines, "198.51.100.11 8081", httpCheck))

	folder := t.TempDir()
	conf := filepath.Join(folder, "nginx.conf")
	if err := os.WriteFile(conf, []byte(`daemon off; master_process off; user root; pid nginx.pid; events {}
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server { listen 8081 proxy_protocol; return 200 $proxy_protocol_addr; }
}`), 0o644); err != nil {
		t.Fatal(err)
	}

	nginx := exec.CommandContext(t.Context(), "nginx", "-p", folder, "-c", conf, "-e", "stderr")
	must.NoError(t, c.Start("rs1", nginx))
	t.Cleanup(func() { _ = nginx.Wait() }) // the context has killed it

	for _, f := range []lab.Family{lab.V4, lab.V6} {
		c.awaitOutput("ipvsadm -Ln -t "+c.vip(f, httpPort), "FullNat", true) // with alpha, only after a check has passed
		got, err := c.clientSeen(f, httpPort)
		if err != nil || got != c.Topology.Addr(lab.Client, f).String() {
			t.Errorf("%s: nginx saw %q, %v", f, got, err)
		}
	}
}
