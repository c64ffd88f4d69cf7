// Package company runs slapd, MIT's KDC and consoles in a network namespace of their own, for the tests of logins.
package company

import (
	"bytes"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// What the company's people know.
const (
	Password = "a crook and a herd" // everybody's
	Host     = "console.example.test"
	Realm    = "EXAMPLE.TEST"
	Partner  = "PARTNER.TEST" // a realm that Realm trusts
)

const timeout = 2 * time.Minute

// A Company has a namespace, and a folder for its files.
type Company struct {
	Folder    string
	Directory *Slapd
	name      string
	program   string
	ports     atomic.Int32
}

// New starts a directory and a KDC, until the test ends. program is drover.
func New(t *testing.T, program string) *Company {
	t.Helper()

	folder, err := os.MkdirTemp("", "co") // t.TempDir may be too long for a socket
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, os.RemoveAll(folder)) })

	must.NoError(t, os.Chmod(folder, 0o755))
	c := &Company{Folder: folder, name: leftover.Prefix() + "logins", program: program}
	must.NoError(t, exec.Command("ip", "netns", "add", c.name).Run())
	t.Cleanup(func() { must.NoError(t, exec.Command("ip", "netns", "delete", c.name).Run()) })

	c.Run(t, "", "ip", "link", "set", "lo", "up")
	c.writeCertificate(t, "ldap")
	c.writeCertificate(t, "stranger")
	c.Write(t, "search.password", "the searcher's secret\n")
	c.Directory = c.NewSlapd(t)
	c.startKDC(t)

	return c
}

// File returns the path of a file in the company's folder.
func (c *Company) File(name string) string { return filepath.Join(c.Folder, name) }

// Write replaces a file in one step, and returns its path.
func (c *Company) Write(t *testing.T, name, text string) string {
	t.Helper()
	must.NoError(t, os.WriteFile(c.File(name+".new"), []byte(text), 0o644))
	must.NoError(t, os.Rename(c.File(name+".new"), c.File(name)))
	return c.File(name)
}

func (c *Company) port() int { return 2000 + int(c.ports.Add(1)) }

// Inside runs f in the namespace. So do the programs that f starts.
func (c *Company) Inside(f func() error) error {
	return links.InNamed(c.name, f)
}

// Dial connects to an address in the namespace, from the address from unless that is nil.
func (c *Company) Dial(ctx context.Context, from net.Addr, address string) (conn net.Conn, err error) {
	err = c.Inside(func() (err error) {
		conn, err = (&net.Dialer{LocalAddr: from}).DialContext(ctx, "tcp", address)
		return err
	})
	return conn, err
}

// Command returns a command that knows the company's realms. Run it Inside.
func (c *Company) Command(args ...string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "KRB5_CONFIG="+c.File("krb5.conf"), "KRB5_KDC_PROFILE="+c.File("krb5.conf"))
	return cmd
}

// Run runs a command that must succeed, and returns its output.
func (c *Company) Run(t *testing.T, input string, args ...string) string {
	t.Helper()

	var out bytes.Buffer
	cmd := c.Command(args...)
	cmd.Stdin = strings.NewReader(input)
	cmd.Stdout = &out
	cmd.Stderr = &out

	if err := c.Inside(cmd.Run); err != nil {
		t.Fatalf("%s: %v\n%s", args, err, &out)
	}

	return out.String()
}

// start runs a server until the test ends or stop is called, and waits until it listens.
func (c *Company) start(t *testing.T, cmd *exec.Cmd, logName, address string) (stop func()) {
	t.Helper()

	log, err := os.OpenFile(c.File(logName), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must.NoError(t, err)
	defer log.Close()

	cmd.Stdout = log
	cmd.Stderr = log
	must.NoError(t, c.Inside(cmd.Start))

	ended, end := context.WithTimeout(context.Background(), timeout)
	waited := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		end()
		close(waited)
	}()

	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		<-waited
	})
	t.Cleanup(stop)

	for ; ended.Err() == nil; time.Sleep(20 * time.Millisecond) {
		if conn, err := c.Dial(ended, nil, address); err == nil {
			must.NoError(t, conn.Close())
			return stop
		}
	}

	text, _ := os.ReadFile(c.File(logName))
	t.Fatalf("%s does not listen:\n%s", cmd.Args, text)
	return nil
}
