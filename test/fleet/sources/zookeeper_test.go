//go:build fleet

package sources

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

const zooKeeperAt = "127.0.0.1:2181"

func java(jars string, args ...string) []string {
	path := "/usr/share/java/" + strings.Join(strings.Fields(jars), ".jar:/usr/share/java/") + ".jar"
	return append([]string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m", "-cp", path}, args...)
}

type zooKeeper struct {
	*site
	*peer
	client *zk.Conn
}

// startZooKeeper starts a server without any data.
func startZooKeeper(s *site) *zooKeeper {
	data := s.t.TempDir()
	z := &zooKeeper{site: s, peer: s.start(lab.Director, java("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", write(s.t, data, "zoo.cfg",
		"dataDir="+data+"\nclientPortAddress=127.0.0.1\nclientPort=2181\ntickTime=1000\nmaxSessionTimeout=600000\nforceSync=no\n"+
			"admin.enableServer=false\n4lw.commands.whitelist=mntr\n"))...)}
	s.await("zk_global_sessions", z.metrics)

	var err error
	z.client, _, err = zk.Connect([]string{zooKeeperAt}, limit, zk.WithDialer(s.dial), zk.WithLogger(z))
	must.NoError(s.t, err)
	s.t.Cleanup(z.client.Close)

	return z
}

func (*zooKeeper) Printf(string, ...any) {}

func (z *zooKeeper) metrics() string {
	c, err := z.dial("tcp", zooKeeperAt, limit)
	if err != nil {
		return err.Error()
	}
	defer c.Close()

	_ = c.SetDeadline(time.Now().Add(5 * time.Second))
	fmt.Fprint(c, "mntr")
	text, _ := io.ReadAll(c)

	return string(text)
}

// create makes a node and its parents.
func (z *zooKeeper) create(node, data string, acl []zk.ACL) {
	_, err := z.client.Create(node, []byte(data), 0, acl)
	if errors.Is(err, zk.ErrNoNode) {
		z.create(path.Dir(node), "", everyone)
		_, err = z.client.Create(node, []byte(data), 0, acl)
	}
	must.NoError(z.site.t, err)
}

var everyone = zk.WorldACL(zk.PermAll)

// register adds a provider in Dubbo 2's layout, and returns its node.
func (z *zooKeeper) register(service, provider string) string {
	node := "/dubbo/" + service + "/providers/" + url.QueryEscape(provider)
	z.create(node, "", everyone)
	return node
}

func provider(n int, query string) string {
	return fmt.Sprintf("dubbo://%s%d:8080/Shop?%s", servers, n, query)
}

func instance(address string, port, weight int) string {
	return fmt.Sprintf(`{"name":"many","address":%q,"port":%d,"payload":{"metadata":{"weight":"%d"}}}`,
		address, port, weight)
}

func TestZooKeeper(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	modules := installed(t, "dubbo")

	source := func(settings string) string { // the resolver refuses a name in .onion without asking any server
		return "zookeeper {\n hosts gone.onion. " + zooKeeperAt + "\n " + settings + "\n }"
	}
	s := newSite(t, folder, block{"greeter", source("interface org.example.Greeter"), checked},
		block{"shop", source("interface Shop\n application shop\n version 1"), checked},
		block{"secret", source("application secret\n user drover\n password_file " + write(t, folder, "password", "wrong")), checked},
		block{"many", source("interface Many\n application many"), anyPort})

	s.awaitReport("shop", "gone.onion.:2181: ")
	s.awaitReport("shop", zooKeeperAt+": connect: connection refused")
	z := startZooKeeper(s)

	s.step("a missing path, and then Curator's node")
	s.awaitReport("shop", "/services/shop does not exist")
	s.run(lab.Director, java("zookeeper curator-client curator-framework curator-x-discovery guava", "testdata/Register.java", zooKeeperAt, servers+"11")...)
	s.awaitPool("shop", "11:8080=100")

	s.step("both layouts; weight, disabled, another version, a bad node, warm-up")
	nodes := []string{z.register("Shop", provider(11, "version=1&weight=7")), z.register("Shop", provider(12, "version=1&disabled=true&enabled=true"))}
	z.register("Shop", strings.Replace(provider(12, "version=2"), "8080", "80", 1))
	z.create("/services/shop/bad", "{", everyone)

	cold := z.register("Shop", provider(13, fmt.Sprint("version=1&weight=4&warmup=40000000&timestamp=", time.Now().UnixMilli()-25000000)))
	s.awaitPool("shop", "11:8080=7 12:8080=0 13:8080=2")
	s.awaitReport("shop", `"bad": expected an instance in JSON`)
	nodes = append(nodes, cold, z.register("Shop", provider(13, fmt.Sprint("version=1&weight=50&warmup=3000&timestamp=", time.Now().UnixMilli()))))

	const pool = "11:8080=7 12:8080=0 13:8080=50"
	s.awaitPool("shop", pool)

	s.step("digest authentication")
	acl := append(zk.DigestACL(zk.PermRead, "drover", "right"), zk.WorldACL(zk.PermCreate)...)
	z.create("/services/secret", "", acl)
	z.create("/services/secret/a", instance(servers+"11", 80, 5), acl)
	s.awaitReport("secret", "no right to read it")
	write(t, folder, "password", "right\n")
	s.awaitPool("secret", "11:80=5")

	callThroughVIP(z, modules)

	s.step("the director's sessions expire")
	s.signalDirector(syscall.SIGSTOP)
	s.await("zk_global_sessions\t1\n", z.metrics)
	z.create("/services/secret/b", instance(servers+"12", 80, 6), acl)
	s.signalDirector(syscall.SIGCONT)
	s.awaitPool("secret", "11:80=5 12:80=6")

	s.step("living providers vanish")
	for _, node := range append([]string{"/services/shop/" + servers + "11:50051"}, nodes...) {
		must.NoError(t, z.client.Delete(node, -1))
	}

	s.awaitReport("shop", "held "+servers+"13")

	s.step("frozen, and then back without its data")
	z.signal(syscall.SIGSTOP)
	s.keeps("secret", zooKeeperAt+": the server does not answer in time", "11:80=5 12:80=6")
	z.kill()
	z.client.Close()
	z = startZooKeeper(s)
	s.keeps("secret", "/services/secret does not exist", "11:80=5 12:80=6")
	z.create("/services/secret/a", instance(servers+"11", 80, 1), acl)
	z.create("/services/secret/b", instance(servers+"12", 80, 2), acl)
	s.awaitPool("secret", "11:80=1 12:80=2")

	manyProviders(z)
}

// callThroughVIP has real Dubbo consumers call real providers.
func callThroughVIP(z *zooKeeper, modules string) {
	s := z.site
	node := func(script string, args ...string) []string {
		return append([]string{"env", "NODE_PATH=" + modules, "node", filepath.Join("testdata/dubbo", script)}, args...)
	}
	s.step("a provider with the VIP on lo names it as its address")
	s.run("rs3", "ip", "address", "add", vip+"/32", "dev", "lo")

	var providers []*peer
	var pool []string

	for _, name := range lab.Servers {
		providers = append(providers, s.start(name, node("provider.js", name)...))
	}

	for _, p := range providers {
		s.await("timestamp=", p.output)
		text := strings.TrimSpace(p.output())
		z.register("org.example.Greeter", text+"&warmup=0")
		pool = append(pool, strings.TrimPrefix(strings.Split(text, "/")[2], servers)+"=100")
	}

	s.await("VIP", func() string {
		_, reason, _ := strings.Cut(s.report("greeter"), "refused "+vip)
		return reason
	})

	s.run("rs3", "ip", "address", "del", vip+"/32", "dev", "lo")
	s.awaitPool("greeter", pool[0]+" "+pool[1])

	call := func(want ...string) {
		s.t.Helper()
		got := strings.Fields(s.run(lab.Client, node("consumer.js", s.service("greeter"), "2")...))
		slices.Sort(got)
		if !slices.Equal(got, want) {
			s.t.Errorf("the consumers' calls went to %q, not %q", got, want)
		}
	}

	s.step("all calls of a consumer go to one provider")
	call("rs1", "rs2")

	s.step("a killed provider stays listed, and our check takes it out")
	providers[0].kill()
	s.poll("rs1 out", func() string { return s.pool("greeter") }, func(got string) bool { return !strings.Contains(got, pool[0]) })
	call("rs2", "rs2")
}

// manyProviders registers the crowd in both layouts, with URLs as long as real ones.
func manyProviders(z *zooKeeper) {
	s := z.site
	s.step("many")
	z.create("/dubbo/Many/providers", "", everyone)
	z.create("/services/many/one", instance(servers+"11", 80, 1), everyone)
	s.awaitPool("many", "11:80=1")
	s.signalDirector(syscall.SIGSTOP) // or it would read the list after each transaction

	for first := 0; first < crowd; first += 250 {
		var requests []any
		for i := first; i < first+250; i++ {
			address, port := member(i)
			name := url.QueryEscape(fmt.Sprintf("dubbo://%s:%d/Many?methods=%s",
				address, port, strings.Repeat("method,", 50)))
			requests = append(requests, &zk.CreateRequest{Path: "/dubbo/Many/providers/" + name, Acl: everyone},
				&zk.CreateRequest{Path: fmt.Sprint("/services/many/", i), Data: []byte(instance(address, port, 1)), Acl: everyone})
		}

		_, err := z.client.Multi(requests...)
		must.NoError(s.t, err)
	}

	s.signalDirector(syscall.SIGCONT)
	s.quickAmongMany(func(weight int) {
		_, err := z.client.Set("/services/many/one", []byte(instance(servers+"11", 80, weight)), -1)
		must.NoError(s.t, err)
	})

	started := 0
	s.quickAmongMany(func(weight int) {
		started++
		z.register("Many", fmt.Sprintf("dubbo://%s11:80/Many?weight=%d&timestamp=%d", servers, weight, started))
	})
}
