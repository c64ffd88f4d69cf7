package ipvsadm

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestFullNAT(t *testing.T) {
	const (
		service = " -t [2001:db8::1]:80 "
		saved   = "-A" + service + "-s wrr --synproxy enable --proxy-protocol v2\n" +
			"-P" + service + "-z 198.51.100.200\n" +
			"-a" + service + "-r 198.51.100.11:8080 --fullnat -w 2\n"
	)

	table := newFake()
	local := netip.MustParseAddr("198.51.100.200")
	web := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("[2001:db8::1]:80"), Family: lvs.IPv6}
	table.local = map[lvs.LocalUse]int{{Service: web, Addr: local}: 1, {Service: lvs.ServiceKey{Mark: 7, Family: lvs.IPv4}, Addr: local}: 2}

	for _, step := range []struct {
		line string
		want result
	}{
		{"-P" + service + "-z 198.51.100.200", result{Stderr: "No such service\n", Status: 255}},
		{"-A" + service + "-s rr -j disable", result{}},
		{"-a" + service + "-r 198.51.100.11:8080 -b -w 2", result{}},
		{"--add-laddr -z 198.51.100.200" + service + "-F dpdk0", result{}},
		{"-P" + service + "-z 198.51.100.201", result{}},
		{"-P" + service + "-z 198.51.100.201", result{Stderr: "Local address already exists\n", Status: 255}},
		{"-Q" + service + "-z 198.51.100.201", result{}},
		{"-Q" + service + "-z 198.51.100.201", result{Stderr: "No such local address\n", Status: 255}},
		{"-E" + service + "-s wrr -j enable --proxy-protocol v2", result{}},
		{"-Sn", result{Stdout: saved}},
		{"-Ln" + service, result{Stdout: "Prot LocalAddress:Port Scheduler Flags\n" +
			"  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn\n" +
			"TCP  [2001:db8::1]:80 wrr synproxy ppv2\n" +
			"  -> 198.51.100.11:8080           FullNat 2      0          0         \n"}},
		{"-G", result{Stdout: "VIP:VPORT            TOTAL    SNAT_IP              CONFLICTS  CONNS\n" +
			"[2001:db8::1]:80     1\n" +
			"                              198.51.100.200       -          1\n"}},
		{"-A -f 7", result{}},
		{"-P -f 7 -z 198.51.100.200", result{}},
		{"-G -f 7", result{Stdout: "VIP:VPORT            TOTAL    SNAT_IP              CONFLICTS  CONNS\n" +
			"mark/7               1\n" +
			"                              198.51.100.200       -          2\n"}},
		{"-A -u 192.0.2.1:53 -j enable", result{Stderr: "synproxy and proxy-protocol are only for TCP virtual services\n", Status: 2}},
		{"-A -t 192.0.2.1:80 --proxy-protocol v1", result{Stderr: "proxy-protocol switch must be v2 or disable\n", Status: 2}},
		{"-a -t 192.0.2.1:80 -r [2001:db8::11]:80 -b", result{Stderr: "Different address family is allowed only for tunneling servers\n", Status: 2}},
	} {
		if diff := cmp.Diff(step.want, run(table, goldenHosts, "", "ipvsadm", strings.Fields(step.line)...)); diff != "" {
			t.Errorf("ipvsadm %s (-want +got):\n%s", step.line, diff)
		}
	}

	restored := newFake()
	for line := range strings.Lines(saved) {
		rule, err := ParseRule(strings.Fields(line))
		if err == nil {
			err = rule.Apply(restored)
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}

	services, _ := restored.Services()
	if diff := cmp.Diff(saved, strings.Join(Rules(&services[0]), "\n")+"\n"); diff != "" {
		t.Errorf("saved again (-want +got):\n%s", diff)
	}
}

func TestEditKeepsECMP(t *testing.T) {
	table := newFake()
	svc := lvs.Service{ServiceKey: lvs.ServiceKey{Family: lvs.IPv4, Mark: 1}, Scheduler: "mh", Flags: lvs.ECMP | lvs.SchedFlag1}
	must.NoError(t, table.AddService(svc))
	svc.Flags = lvs.SchedFlag2
	must.NoError(t, change(table, &request{command: editService, service: svc}))
	if got, err := table.Service(svc.ServiceKey); err != nil || got.Flags != lvs.ECMP|lvs.SchedFlag2 {
		t.Errorf("got flags %#x, %v", got.Flags, err)
	}
}

func TestHelpListsFullNAT(t *testing.T) {
	_, own, _ := strings.Cut(usage, ownHelp)
	for _, switches := range fullNATSwitches {
		for _, spec := range switches {
			if spec.long != "ifname" && !strings.Contains(own, "--"+spec.long+" ") { // -F is ignored
				t.Errorf("the help text lacks --%s", spec.long)
			}
		}
	}
}
