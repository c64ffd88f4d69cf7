//go:build fleet

package sources

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

type consul struct {
	api
	*peer
}

// startConsul starts an agent without any state. Only its tokens may read.
func startConsul(s *site) *consul {
	c := &consul{api: api{site: s, url: "http://127.0.0.1:8500/v1/", token: "root"}}
	c.peer = s.start(lab.Director, filepath.Join(installed(s.t, "programs"), "consul"), "agent", "-dev", "-node=agent", "-log-level=warn",
		"-hcl", "disable_update_check=true", "-hcl", "connect { enabled=false }",
		"-hcl", `acl { enabled=true default_policy="deny" tokens { master="root" agent="root" } }`)
	c.ready("acl/token/self")
	return c
}

// newToken returns a token with these rules.
func (c *consul) newToken(name, rules string) string {
	c.do("PUT", "acl/policy", `{"Name":%q,"Rules":%q}`, name, rules)
	var token struct{ SecretID string }
	must.NoError(c.site.t, json.Unmarshal([]byte(c.do("PUT", "acl/token", `{"Policies":[{"Name":%q}]}`, name)), &token))
	return token.SecretID
}

// register adds an instance on the node at 198.51.100.N, with one check and further fields.
func (c *consul) register(service string, n int, status, fields string) {
	c.do("PUT", "catalog/register", `{"Node":"n%d","Address":"%s%[1]d","Service":{"Service":%[3]q,"Port":80%[5]s},
		"Check":{"CheckID":%[3]q,"Name":"check","ServiceID":%[3]q,"Status":%[4]q}}`, n, servers, service, status, fields)
}

func TestConsul(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	installed(t, "programs")

	source := func(settings string) string {
		return fmt.Sprintf("consul {\n server http://127.0.0.1:8500\n token_file %s\n %s\n }",
			write(t, folder, "token", "unknown"), settings)
	}

	s := newSite(t, folder, block{"web", source("service web"), checked}, block{"blue", source("service web\n tag blue\n datacenter dc1"), checked},
		block{"typo", source("service wbe"), checked}, block{"many", source("service many"), anyPort})
	s.awaitReport("web", "connection refused")
	c := startConsul(s)
	const weights = `,"Weights":{"Passing":9,"Warning":2}`
	c.register("web", 11, "passing", weights)
	c.register("web", 99, "warning", weights+`,"Tags":["blue"],"Address":"`+servers+`12"`)
	c.register("web", 98, "passing", `,"Address":"web.example.com"`)

	s.step("a token that is unknown, and one that may not read nodes")
	s.awaitReport("web", "403 Forbidden")
	write(t, folder, "token", c.newToken("services", `service_prefix "" { policy = "read" }`))
	s.awaitReport("web", "the token may not read it")
	write(t, folder, "token", c.newToken("both", `service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }`))

	s.step("the node's address, a warning, a critical check, a host name, a tag, a mistyped name")
	c.register("web", 13, "critical", "")
	s.awaitPool("web", "11:80=9 12:80=2 13:80=0")
	s.awaitReport("web", `expected an IP address, not "web.example.com"`)
	s.awaitPool("blue", "12:80=2")
	s.awaitReport("typo", "the service wbe has no instance")

	s.step("the proxy follows too")
	s.start(lab.Director, "drover", "proxy", "--name", "sources", "-f", write(t, folder, "proxy.conf", fmt.Sprintf(
		"drover {\n pool app {\n discover {\n network %s0/24\n consul {\n server http://127.0.0.1:8500\n token_file %s/token\n service web\n }\n real_server {\n %s\n }\n }\n }\n"+
			"site * {\n listen 8000\n pool app\n }\n}\n", servers, folder, checked)))

	answer := func() string {
		out, _ := s.Exec(t.Context(), lab.Director, "curl", "-s", "--noproxy", "*", "-m", "10", "http://127.0.0.1:8000/")
		return string(out)
	}

	s.await("rs1", answer)
	c.register("web", 13, "passing", weights)
	s.await("rs3", answer)

	const pool = "11:80=9 12:80=2 13:80=9"
	s.awaitPool("web", pool)

	s.step("frozen")
	c.signal(syscall.SIGSTOP)
	s.keeps("web", "does not answer in time", pool)

	s.step("down, while the director restarts")
	c.kill()
	must.NoError(t, s.StopServer(t.Context(), lab.Director))
	must.NoError(t, s.StartServer(t.Context(), lab.Director))
	s.awaitReport("web", "connection refused")
	s.awaitPool("web", pool)

	s.step("back without its state, and with a lower index")
	write(t, folder, "token", "root")
	c = startConsul(s)
	s.keeps("web", "has no instance", pool)

	for n := 11; n <= 13; n++ {
		c.register("web", n, "passing", "")
	}

	s.awaitPool("web", "11:80=1 12:80=1 13:80=1")

	s.step("many")
	c.register("many", 11, "passing", "")
	s.awaitPool("many", "11:80=1")
	s.signalDirector(syscall.SIGSTOP) // or it would read the list after each transaction

	for first := 0; first < crowd; first += 50 {
		var operations []string
		for i := first; i < first+50; i++ {
			address, port := member(i)
			operations = append(operations, fmt.Sprintf(`{"Service":{"Verb":"set","Node":"n12","Service":{"ID":"m%d","Service":"many","Address":%q,"Port":%d}}}`,
				i, address, port))
		}

		c.do("PUT", "txn", "[%s]", strings.Join(operations, ","))
	}

	s.signalDirector(syscall.SIGCONT)
	s.quickAmongMany(func(weight int) { c.register("many", 11, []string{"critical", "passing"}[weight], "") })
}
