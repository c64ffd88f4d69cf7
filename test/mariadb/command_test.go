package mariadb_test

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
)

// within runs `drover mariadb`, and kills it after a time.
func (n *node) within(limit time.Duration, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	cmd := n.command(ctx, append([]string{alias, "-f", n.path("drover.conf")}, args...)...)
	var out, complaints bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &complaints

	err := n.lab.Start(n.host, cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		out.Write(complaints.Bytes())
	}
	if args[0] != "status" {
		n.t.Logf("%s %s# drover %s %s\n%s", time.Now().Format("04:05.0"), n.name, alias, strings.Join(args, " "), &out)
	}

	return out.String(), err
}

func (n *node) drover(args ...string) (string, error) { return n.within(stepTimeout, args...) }

func (n *node) ok(args ...string) string {
	n.t.Helper()
	out, err := n.drover(args...)
	n.must(err)
	return out
}

func (n *node) refuses(why string, args ...string) {
	n.t.Helper()
	out, err := n.drover(args...)
	if err == nil {
		n.t.Fatalf("%q succeeded, want a refusal: %s", args, why)
	}
	n.contains(out, why)
}

func (s *site) contains(text, want string) {
	s.t.Helper()
	if !strings.Contains(text, want) {
		s.t.Fatalf("want %q in:\n%s", want, text)
	}
}

func (n *node) status() (s mariadb.Status) {
	n.t.Helper()
	n.must(json.Unmarshal([]byte(n.ok("status", "--json")), &s))
	return s
}

// awaitAlarm waits for an event of the node's agent.
func (n *node) awaitAlarm(text string) {
	n.t.Helper()
	n.await("the alarm "+text, func() bool { return strings.Contains(n.read("agent.log"), text) })
}

// failover returns the new primary.
func (n *node) failover(args ...string) *node {
	n.t.Helper()
	return n.named(strings.Fields(n.ok(append([]string{"failover"}, args...)...))[0])
}
