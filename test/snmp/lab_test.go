//go:build twin || kernel61

package snmp

import (
	"embed"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

//go:embed testdata
var testdata embed.FS

// A side is one of the two directors, with its snmpd and snmptrapd. Its eth0 and eth1 each lead to a neighbour.
type side struct {
	*testing.T
	name, folder    string
	here            func(func())
	far             [2]func(func())
	director, snmpd *exec.Cmd
}

// newSides returns keepalived's side and Drover's. No director runs yet.
func newSides(t *testing.T) [2]*side {
	t.Helper()
	links.Enter(t)
	links.PrivateRun(t)
	t.Setenv("MIBS", "")
	t.Setenv("STATE_DIRECTORY", t.TempDir())
	return [2]*side{newSide(t, "keepalived"), newSide(t, "drover")}
}

func newSide(t *testing.T, name string) *side {
	t.Helper()

	s := &side{T: t, name: name, folder: must.Get(os.MkdirTemp("", "snmp")), here: links.Other(t)}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s has logged:\n%s", name, s.read("director.log"))
		}
		must.NoError(t, os.RemoveAll(s.folder))
	})

	s.addLink(0, "192.0.2.")
	s.addLink(1, "198.51.100.")
	s.write("snmpd.conf", "master agentx\nagentXSocket FOLDER/agentx\nrocommunity public 127.0.0.1\ntrap2sink 127.0.0.1 public\ndontLogTCPWrappersConnects yes\n")
	s.write("snmptrapd.conf", "disableAuthorization yes\n")
	s.start("snmptrapd", "snmptrapd", "-f", "-C", "-c", s.path("snmptrapd.conf"), "-X", "-n", "-On", "-Lf", s.path("traps"), "-F", `%v\n`, "udp:127.0.0.1:162")
	must.Eventually(t, "snmptrapd", func() bool { return strings.Contains(s.read("traps"), "NET-SNMP version") })
	s.startSNMPD()

	return s
}

// addLink adds an interface with the index 10+n, on which the director is host 1 and its neighbour host 2.
func (s *side) addLink(n int, network string) {
	name := fmt.Sprint("eth", n)
	s.far[n] = links.Other(s.T)
	var far netns.NsHandle
	s.far[n](func() { far = must.Get(netns.Get()) })
	defer far.Close()

	s.here(func() {
		must.NoError(s, os.WriteFile("/proc/sys/net/ipv6/conf/default/accept_dad", []byte("0"), 0o644))
		must.NoError(s, netlink.LinkAdd(&netlink.Veth{
			LinkAttrs: netlink.LinkAttrs{Name: name, Index: 10 + n, HardwareAddr: []byte{2, 0, 0, 0, 0, byte(n)}, Flags: net.FlagUp},
			PeerName:  "far", PeerNamespace: netlink.NsFd(far),
		}))
		links.AddAddress(s.T, name, network+"1/24")
	})

	s.far[n](func() {
		must.NoError(s, netlink.LinkSetUp(links.Device(s.T, "far")))
		links.AddAddress(s.T, "far", network+"2/24")
	})
}

func (s *side) path(name string) string { return filepath.Join(s.folder, name) }

// write replaces a file of the side. In the text, FOLDER stands for the side's folder.
func (s *side) write(name, text string) {
	mode := os.FileMode(0o644)
	if strings.HasPrefix(text, "#!") {
		mode = 0o755
	}
	must.NoError(s, os.WriteFile(s.path(name+".new"), []byte(strings.ReplaceAll(text, "FOLDER", s.folder)), mode))
	must.NoError(s, os.Rename(s.path(name+".new"), s.path(name)))
}

// read returns what a file holds so far.
func (s *side) read(name string) string {
	text, _ := os.ReadFile(s.path(name)) // it may not exist yet
	return string(text)
}

// start runs a program on the director until the test ends. It logs to NAME.log.
func (s *side) start(name, program string, args ...string) *exec.Cmd {
	log := must.Get(os.OpenFile(s.path(name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644))
	defer log.Close()

	cmd := exec.Command(program, args...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: unix.SIGTERM}
	cmd.Env = append(os.Environ(), "SNMP_PERSISTENT_DIR="+s.path("persistent"), "TMPDIR="+s.folder)
	s.here(func() { must.NoError(s, cmd.Start()) })
	s.Cleanup(func() { stop(cmd) })

	return cmd
}

func stop(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(unix.SIGTERM) // it may have ended already
	_ = cmd.Process.Signal(unix.SIGCONT)
	_ = cmd.Wait()
}

func (s *side) startSNMPD() {
	s.write("snmpd.log", "")
	s.snmpd = s.start("snmpd", "snmpd", "-f", "-C", "-c", s.path("snmpd.conf"), "-I", "vacm_conf,sysORTable", "-Le", "udp:127.0.0.1:161")
	must.Eventually(s, "snmpd", func() bool { return strings.Contains(s.read("snmpd.log"), "NET-SNMP version") })
}

func (s *side) startDirector(conf string, flags ...string) {
	s.write("keepalived.conf", conf)
	program := "keepalived"
	args := []string{"-n", "-l", "-G", "-R", "-p", s.path("pid"), "-r", s.path("vrrp.pid"), "-c", s.path("check.pid"), "-b", s.path("bfd.pid")}
	if s.name == "drover" {
		program = os.Getenv("DROVER")
		args = []string{"director", "-l"}
		if program == "" {
			program = s.path("drover")
			must.NoError(s, binary.Install(program))
		}
	}

	s.director = s.start("director", program, append(append(args, "-f", s.path("keepalived.conf")), flags...)...)
}

func (s *side) reload(conf string) {
	s.write("keepalived.conf", conf)
	must.NoError(s, s.director.Process.Signal(unix.SIGHUP))
}
