package examine

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
)

func serviceAt(address string, method lvs.Forwarding) lvs.ServiceState {
	key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort(address), Family: lvs.IPv4}
	server := lvs.Destination{Addr: netip.AddrPortFrom(addr("198.51.100.11"), key.Addr.Port()), Forwarding: method}
	return lvs.ServiceState{Service: lvs.Service{ServiceKey: key}, Destinations: []lvs.Destination{server}}
}

func TestFTPHelper(t *testing.T) {
	for _, row := range []struct {
		method lvs.Forwarding
		helped []uint16
		want   string
	}{
		{lvs.Masquerade, nil, "ftp_helper_missing"},
		{lvs.Masquerade, []uint16{21}, ""},
		{lvs.DirectRoute, nil, ""},
	} {
		r := NewReport()
		d := doctor.Director{IPVS: true, Services: []lvs.ServiceState{serviceAt("192.0.2.100:21", row.method)}}
		examineFTP(r, &doctor.Facts{Director: d}, func() ([]uint16, error) { return row.helped, nil })
		if got := codes(r.Findings); got != row.want {
			t.Errorf("%v with helpers on %v: got %q, want %q", row.method, row.helped, got, row.want)
		}
	}
}

func TestKubernetesIsLeftOut(t *testing.T) {
	node := &host{[]link{{name: "kube-ipvs0", index: 3}}}
	for _, row := range []struct {
		name, file string
		host       *host
		want       int
	}{
		{"a director", "", hostWith(), 2},
		{"a node", "", node, 0},
		{"a node with keepalived", "virtual_server 192.0.2.100 80 {\nprotocol TCP\nreal_server 192.0.2.11 80 {\n}\n}\n", node, 1},
	} {
		r := NewReport()
		s := &source{Director: *load(t, row.file)}
		r.Roles = []Role{IPVS}
		s.Services = []lvs.ServiceState{serviceAt("192.0.2.100:80", lvs.DirectRoute), serviceAt("192.0.2.21:30080", lvs.Masquerade)}
		s.leaveOutKubernetes(r, row.host)
		if len(s.Services) != row.want || r.Has(IPVS) != (row.want > 0) || (len(r.NotExamined) == 0) != (row.want == 2) {
			t.Errorf("%s: got %d services, the roles %v and the notes %v",
				row.name, len(s.Services), r.Roles, r.NotExamined)
		}
	}
}

func TestRelativeFileOfADaemon(t *testing.T) {
	process := t.TempDir()
	want := load(t, "").Config.File
	for _, err := range []error{
		os.Symlink("/", process+"/cwd"), os.Symlink("/", process+"/root"),
		os.WriteFile(process+"/environ", []byte("OLDPWD=/\x00PWD="+filepath.Dir(want)+"\x00"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	if got := locate(process, filepath.Base(want)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSeveralDaemons(t *testing.T) {
	var k *keepalived
	for _, process := range []keepalived{{file: "/a", vrrpOnly: true}, {file: "/b"}, {file: "/a", checkOnly: true}, {file: "/b"}} {
		k = k.join(&process)
	}

	if k.file != "/a" || k.vrrpOnly || k.checkOnly || !slices.Equal(k.others, []string{"/b"}) {
		t.Errorf("got %+v", k)
	}
}

// TestMoveOfFTP: only sessions that are open stand in the way.
func TestMoveOfFTP(t *testing.T) {
	for open, want := range []string{"", "move_ftp"} {
		r := NewReport()
		s := serviceAt("192.0.2.100:21", lvs.Masquerade)
		s.Scheduler = "rr"
		s.Destinations[0].ActiveConns = uint32(open)
		moveService(r, hostWith("192.0.2.100/32"), s)
		if got := codes(r.Moving); got != want {
			t.Errorf("with %d connections: got %q, want %q", open, got, want)
		}
	}
}
