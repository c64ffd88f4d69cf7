//go:build bench

package layer7

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// A bench has the web server, and the files that all proxies share.
type bench struct {
	dir               string
	proxyCPU, loadCPU string // the server shares loadCPU with h2load
	tls               *tls.Config
	started           int // processes
}

// A process is a running way.
type process struct {
	pid      int
	address  string
	answered int // requests of h2load
}

func newBench(t *testing.T) *bench {
	links := must.Get(net.Interfaces())
	if len(links) != 1 || links[0].Flags&net.FlagUp != 0 || os.Getenv("DROVER") == "" {
		t.Fatal("this needs DROVER and a new network namespace: run make bench-proxy")
	}

	for _, args := range []string{"link set lo up", "address add 192.0.2.0/24 dev lo"} {
		must.Run(t, "ip", strings.Fields(args)...)
	}

	b := &bench{dir: t.TempDir()}
	check(os.Chmod(filepath.Dir(b.dir), 0o755)) // or Drover's helper would open the files, and its time is not counted
	interrupt := make(chan os.Signal, 1)
	signal.Notify(interrupt, os.Interrupt, unix.SIGTERM)

	go func() {
		<-interrupt
		_ = os.RemoveAll(filepath.Dir(b.dir))
		os.Exit(1) // the other processes end with the PID namespace
	}()

	var allowed unix.CPUSet
	check(unix.SchedGetaffinity(0, &allowed))

	for cpu, found := 0, 0; found < min(2, allowed.Count()); cpu++ {
		if allowed.IsSet(cpu) {
			b.loadCPU = cmp.Or(b.loadCPU, strconv.Itoa(cpu))
			b.proxyCPU = strconv.Itoa(cpu)
			found++
		}
	}

	for _, l := range []load{plain, large, huge, cached} {
		file := filepath.Join(b.dir, "www", l.path)
		check(os.MkdirAll(filepath.Dir(file), 0o755))
		check(os.WriteFile(file, bytes.Repeat([]byte("x"), l.size), 0o644))
	}

	b.writeCertificate()
	b.startPHP(t)
	b.startAt(t, server, serverAddress, b.loadCPU)

	return b
}

func (b *bench) writeCertificate() {
	text, key := selfsigned.PEM(&x509.Certificate{DNSNames: []string{host}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0)})
	b.tls = &tls.Config{ServerName: host, RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519}}
	b.tls.RootCAs.AppendCertsFromPEM(text)
	check(os.WriteFile(filepath.Join(b.dir, "site.pem"), append(text, key...), 0o600))
}

// start runs a proxy at an address of its own, until the test ends.
func (b *bench) start(t *testing.T, w way) *process {
	b.started++
	return b.startAt(t, w, fmt.Sprint("192.0.2.", b.started), b.proxyCPU)
}

func (b *bench) startAt(t *testing.T, w way, address, cpu string) *process {
	file := filepath.Join(b.dir, address+".conf")
	expand := strings.NewReplacer("$DIR", b.dir, "$FILE", file, "$ADDRESS", address, "$DROVER", os.Getenv("DROVER")).Replace
	check(os.WriteFile(file, []byte(expand(w.config)), 0o644))

	var args []string
	if !w.unpinned {
		args = []string{"taskset", "-c", cpu}
	}

	for _, arg := range w.command {
		args = append(args, expand(arg))
	}

	log := must.Get(os.Create(file + ".log"))
	defer log.Close()

	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "DROVER_RUN="+b.dir)
	cmd.Stdout = log
	cmd.Stderr = log
	check(cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it

	network := "tcp"
	listener := address + ":80"
	if w.socket != "" {
		network = "unix"
		listener = expand(w.socket)
	}

	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		conn, err := net.Dial(network, listener)
		if err == nil {
			conn.Close()
			return &process{pid: cmd.Process.Pid, address: address}
		}

		if time.Now().After(deadline) {
			t.Fatalf("start %s: %v\n%s", w.name, err, must.Get(os.ReadFile(log.Name())))
		}
	}
}

// cpuTime returns the time that all threads have run, in the program and in the kernel.
func (p *process) cpuTime() time.Duration {
	var now unix.Timespec
	check(unix.ClockGettime(int32(^p.pid<<3|2), &now)) // the ID that clock_getcpuclockid(3) returns
	return time.Duration(now.Nano())
}

// memory returns the resident bytes that no file backs.
func (p *process) memory() (bytes int) {
	_, rest, _ := strings.Cut(string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", p.pid)))), "\nAnonymous:")
	must.Get(fmt.Sscan(rest, &bytes))
	return bytes << 10
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
