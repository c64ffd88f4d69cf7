//go:build kernel61

package kernel

import (
	"crypto/tls"
	"crypto/x509"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// TestDirector runs the director, beside keepalived where that is the judge. The parts share one data path, because it
// takes long to load. It is at TC, which this kernel attaches by filters.
func TestDirector(t *testing.T) {
	drover := newDrover(t, "tc", sameSize)
	t.Run("hooks", func(t *testing.T) { checkHookRepair(t, drover) })
	t.Run("scenarios", func(t *testing.T) { compareScenarios(t, firstKernel(t), drover) })

	kernel := newKernel(t)
	identity := must.Get(tls.X509KeyPair(selfsigned.PEM(&x509.Certificate{NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"www.example.com"}})))
	farms := [2]*farm{newFarm(t, kernel.namespace, identity), newFarm(t, drover.namespace, identity)}
	t.Run("pools", func(t *testing.T) { comparePools(t, kernel, drover, farms) })
	t.Run("dumps", func(t *testing.T) { compareRunningDumps(t, kernel, drover, farms) })
}

// firstKernel returns ip_vs in the machine's first network namespace. keepalived receives process events only there.
func firstKernel(t *testing.T) *director {
	t.Helper()
	r := &rules{}
	t.Cleanup(func() { must.NoError(t, r.end()) })
	return &director{name: "keepalived", command: spawn, line: r.line}
}

// saved returns the services as ipvsadm -Sn prints them. It starts no process, and takes no lock
// from a running director.
func (d *director) saved(t *testing.T) string {
	t.Helper()

	var out strings.Builder
	must.NoError(t, d.run(func() error {
		if d.name != "drover" {
			got, err := d.line("-Sn")
			out.WriteString(got.Stdout)
			return err
		}

		open := func(ipvsadm.Mode) (ipvsadm.Table, error) {
			table, err := datapath.Open(false)
			return syncdaemon.Table{Store: table}, err
		}
		if ipvsadm.Run(ipvsadm.Env{Stdout: &out, Stderr: &out, Open: open, Hosts: ipvsadm.NewHosts(), Ports: ports}, "ipvsadm", []string{"-Sn"}) != 0 {
			return differ("ipvsadm -Sn: %s", &out)
		}

		return nil
	}))

	return out.String()
}

// ip runs commands of ip(8) in one process.
func (n *namespace) ip(t *testing.T, lines ...string) {
	t.Helper()
	n.output(t, strings.Join(lines, "\n")+"\n", "ip", "-batch", "-")
}

// output runs a program that must succeed, and returns what it prints.
func (n *namespace) output(t *testing.T, stdin, program string, args ...string) string {
	t.Helper()

	var out []byte
	cmd := exec.Command(program, args...)
	cmd.Stdin = strings.NewReader(stdin)
	if err := n.run(func() (err error) { out, err = cmd.CombinedOutput(); return err }); err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, out)
	}

	return string(out)
}

// empty removes all services.
func (d *director) empty(t *testing.T) {
	t.Helper()

	must.NoError(t, d.run(func() error {
		if d.name == "drover" {
			return datapath.With(true, (*datapath.Table).Flush)
		}
		_, err := d.line("-C")
		return err
	}))
}

// startDirector runs Drover's director until the test ends. It inherits nothing from an earlier one.
func (d *director) startDirector(t *testing.T, args ...string) {
	t.Helper()
	d.empty(t)
	t.Setenv("STATE_DIRECTORY", t.TempDir())
	d.start(t, program, append([]string{"director", "-l"}, args...)...)
}
