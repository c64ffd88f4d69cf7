package mariadb_test

import (
	"context"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/tier"
)

// changing matches the statements that are steps of a command.
var changing = regexp.MustCompile(`SET GLOBAL|STOP (SLAVE|REPLICA)|CHANGE (MASTER|REPLICATION)|sql_log_bin=1|DROP DATABASE|CREATE TABLE .orders`)

// shutting matches the statement that stops writes.
var shutting = regexp.MustCompile(`read_only=1`)

// interrupt runs a command, and calls fault just before the local server gets the command's nth
// step. fault may kill the command. interrupt reports whether there were that many steps.
func (n *node) interrupt(nth int, fault func(kill func()), args ...string) bool {
	return n.interruptAt(changing, nth, fault, args...)
}

// interruptAt is interrupt for the steps that match a pattern.
func (n *node) interruptAt(step *regexp.Regexp, nth int, fault func(kill func()), args ...string) bool {
	l, err := net.Listen("unix", n.path("relay"))
	n.must(err)
	defer l.Close()

	n.write("relay.conf", strings.Replace(n.read("drover.conf"), n.path("socket"), n.path("relay"), 1))
	ctx, kill := context.WithTimeout(n.t.Context(), stepTimeout)
	defer kill()

	cmd := n.lab.Command(ctx, "drover", append([]string{alias, "-f", n.path("relay.conf")}, args...)...)
	n.must(n.lab.Start(n.host, cmd))

	faultEnded := make(chan struct{})
	runFault := func() {
		defer close(faultEnded)
		fault(func() {
			_ = cmd.Process.Kill()
			kill()
		})
	}

	var steps atomic.Int64
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go relay(client, n.path("socket"), func(packet []byte) bool {
				if step.Match(packet) && steps.Add(1) == int64(nth) {
					runFault()
				}

				return ctx.Err() == nil
			})
		}
	}()

	n.t.Logf("%s: %q with a fault at step %d: %v", n.name, args, nth, cmd.Wait())
	if steps.Load() < int64(nth) {
		return false
	}

	<-faultEnded // or a fault that is still killing a server would hit the server that the caller starts
	return true
}

func relay(client net.Conn, socket string, pass func([]byte) bool) {
	defer client.Close()

	server, err := net.Dial("unix", socket)
	if err != nil {
		return
	}
	defer server.Close()

	go func() {
		_, _ = io.Copy(client, server)
		client.Close()
	}()

	buffer := make([]byte, 64<<10)
	for n, err := client.Read(buffer); err == nil && pass(buffer[:n]); n, err = client.Read(buffer) {
		_, _ = server.Write(buffer[:n])
	}
}

func (n *node) killedAt(step int, args ...string) bool {
	return n.interrupt(step, func(kill func()) { kill() }, args...)
}

func TestSlowInterruptedCommands(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t, options{servers: 3})
	old, next, third := s.nodes[0], s.nodes[1], s.nodes[2]
	l := s.startLoad(2 * gentle)

	for side := range 3 {
		for step, more := 1, true; more; step++ {
			operator := []*node{old, next, third}[side]
			more = operator.killedAt(step, "switchover", "--to", next.name)
			operator.ok("switchover", "--to", next.name)
			old, next = next, old
			l.flows(1)
			s.await("two working replicas", func() bool { return old.replicas() == "2" })
		}
	}

	t.Log("killed after the new primary has opened, before the last replica has turned")
	third.interrupt(2, func(kill func()) {
		for closed := true; closed && next.root.QueryRow("SELECT @@read_only").Scan(&closed) == nil; {
			time.Sleep(gentle)
		}
		kill()
	}, "switchover", "--to", next.name)

	s.contains(third.ok("switchover", "--to", next.name), "New replicas: db3")

	t.Log("a replica that misses a switchover follows by itself")
	third.kill()
	old.ok("switchover")
	third.start()
	s.healthy()

	t.Log("two operators at once")
	var both sync.WaitGroup
	for _, n := range []*node{next, third} {
		both.Go(func() { _, _ = n.drover("switchover", "--to", n.name) })
	}

	both.Wait()
	old = s.healthy()

	t.Log("failover and rejoin are killed one step later each time")
	next = s.except(old)[0]
	s.except(old)[1].sql("STOP SLAVE IO_THREAD")
	next.sql("STOP SLAVE SQL_THREAD")
	l.flows(3) // these orders are only in one relay log
	old.kill()
	next.sql("STOP SLAVE")

	release := next.hold("LOCK TABLES shop.orders READ")
	for range 2 {
		if _, err := next.within(time.Second, "failover"); err == nil {
			t.Fatal("failover did not wait for the relay log")
		}
	}

	release()
	for _, step := range []int{1, 2, 3} {
		next.killedAt(step, "failover")
	}

	next.failover("--to", next.name)
	old.start()
	old.force("INSERT INTO shop.orders VALUES (-7)")

	for _, step := range []int{2, 4, 5, 6} {
		old.killedAt(step, "rejoin")
	}

	old.ok("rejoin")
	s.contains(old.rescued(), "@1=-7")
	l.verify()
}

func (n *node) replicas() string {
	return strings.Fields(n.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_clients'"))[1]
}

func (n *node) rescued() string { return n.in(n.host, "sh", "-c", "cat "+n.path("rescued/*.sql")) }
