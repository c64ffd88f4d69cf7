package proxyconf

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A pool is a pool block that is being read.
type pool struct {
	model.Pool
	serverDefaults
	servers            []*server
	discover           *discover
	impliedHash        model.HashKey // by the scheduler's name
	quorum, hysteresis amount
}

// An amount is a sum of weights, or a percentage of the pool's.
type amount struct {
	n       int
	percent bool
}

func readPool(f *file, l *line) error {
	name, err := l.Text()
	if err != nil || !isPoolName(name) {
		return errors.New("expected one name, of letters, digits, dots, dashes, colons and underscores")
	}

	at := l.Statement().At
	if other, ok := f.pools[name]; ok {
		return fmt.Errorf("%s is already defined at %s", name, route.Place(other, at))
	}

	f.pools[name] = at
	if !l.Statement().HasBlock {
		return errNoBlock
	}

	p := &pool{Pool: NewPool(name), quorum: amount{n: 1}}
	p.At = at
	ok := keyword.ReadBlock(l, poolTable, p)
	f.finishServers(p)

	if !ok {
		return nil
	}

	err = p.finish()
	f.Pools = append(f.Pools, p.Pool)
	return err
}

func isPoolName(name string) bool {
	return strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789._-:") == ""
}

// finish applies the settings that depend on each other.
func (p *pool) finish() error {
	total := 0
	for _, s := range p.Servers {
		total += s.Weight
	}

	p.Quorum = max(1, p.quorum.of(total))
	p.Hysteresis = p.hysteresis.of(total)
	switch {
	case p.Discover != nil && (p.quorum.percent || p.hysteresis.percent):
		return errors.New("expected weights for quorum and hysteresis, not percentages: with discover, the sum of all weights changes")
	case len(p.Servers) == 0 && p.Discover == nil && p.Sorry == nil && p.SorryPage == "":
		return errors.New("expected a real_server in its block")
	case p.Quorum > max(total, 1) && p.Discover == nil && !slices.ContainsFunc(p.Servers, func(s model.Server) bool { return isDNSName(s.Host) }):
		return fmt.Errorf("quorum %d is more than the sum of all weights, %d", p.Quorum, total)
	case p.Hysteresis >= p.Quorum:
		return fmt.Errorf("hysteresis %d is not less than quorum %d", p.Hysteresis, p.Quorum)
	case p.Scheduler != model.ConsistentHash && p.HashOn.On != "":
		return errors.New("hash_on needs lb_algo hash")
	case p.Protocol == model.HTTP2 && p.Reuse.MaxRequests > 0:
		return errors.New("max_requests does not work with protocol http2")
	case p.Protocol == model.HTTP2 && p.Reuse.PerClient:
		return errors.New("per_client does not work with protocol http2")
	case p.TLS != nil && p.TLS.Name == "" && !p.TLS.Insecure && p.hasSocket():
		return errors.New("expected a name in tls { ... }: a Unix socket has none to verify")
	case p.HashOn.On == "":
		p.HashOn = p.impliedHash
	}

	return nil
}

func (p *pool) hasSocket() bool {
	return p.Sorry != nil && p.Sorry.Socket != "" ||
		slices.ContainsFunc(p.Servers, func(s model.Server) bool { return s.Socket != "" })
}

func (a amount) of(total int) int {
	if a.percent {
		return (a.n*total + 99) / 100
	}
	return a.n
}

var poolTable = strict(slices.Concat(keyword.Table[pool]{
	{Name: "real_server", Values: "HOST PORT|unix:PATH [{ ... }]", Repeats: true, Read: readServer, Help: "A server. Each address of a DNS name is a server"},
	{
		Name:   "discover",
		Values: "{ ... }",
		Read:   readDiscover,
		Help: "Adds the servers of [a registry](../guide/registries.md). It has [the director's keywords](keywords.md#discover) but `service`, " +
			"and `real_server [PORT] { ... }` with the proxy's",
	},
	{
		Name:   "lb_algo",
		Values: "SCHEDULER",
		Read:   readScheduler,
		Help: "Picks the server for each request, by weight: `rr` (the default; also `wrr`, `roundrobin`), `random`, " +
			"`lc` (also `wlc`, `leastconn`, `leastactive`) or `hash` (also `sh`, `mh`, `consistenthash`; `dh` hashes the path). " +
			"`first` takes the first server that is below its `max_conn`",
	},
	{Name: "lvs_sched", Values: "SCHEDULER", Read: readScheduler, Help: "The same as `lb_algo`"},
	{Name: "hash_on", Values: "source|path|uri|header NAME|cookie NAME|template TEMPLATE", Read: readHashKey, Help: "What `hash` hashes. If that is empty, the servers take turns. Default: source, the client's address"},
	keyword.Of("persistence_cookie", "NAME", "Keeps a client on its server with this cookie", cookieName, func(p *pool) *string {
		return &p.Cookie
	}),
	keyword.Switch("one_backup", "Of the `backup` servers, only the first that is up serves", func(p *pool) *bool {
		return &p.OneBackup
	}),
	keyword.Switch("close_when_down", "Ends a server's WebSockets and plain TCP connections when its checks fail", func(p *pool) *bool {
		return &p.CloseWhenDown
	}),
	{Name: "sorry_server", Values: "HOST PORT|unix:PATH", Help: "Serves while the pool has no quorum", Read: func(p *pool, l *line) error {
		s, err := serverOf(l)
		p.Sorry = &s
		return err
	}},
	keyword.Path("sorry_page", "The page that is sent with 503 when no server can take a request", func(p *pool) *string {
		return &p.SorryPage
	}),
	keyword.Of("quorum", "WEIGHT|PERCENT%", "The least weight of healthy servers with which the pool serves. Default: 1", amountFrom(1),
		func(p *pool) *amount { return &p.quorum }),
	keyword.Of("hysteresis", "WEIGHT|PERCENT%", "The margin around the quorum, as in a virtual_server. Default: 0", amountFrom(0),
		func(p *pool) *amount { return &p.hysteresis }),
	keyword.Of("protocol", "http1|http2|fastcgi", "What the servers speak. gRPC needs http2, and PHP-FPM fastcgi. Default: http1", protocol,
		func(p *pool) *model.Protocol { return &p.Protocol }),
	keyword.OptionalBlock("tls", "[{ ... }]", "Connects to the servers by TLS, and verifies their certificates", tlsTable,
		func(p *pool, l *line) (*model.ServerTLS, error) {
			p.TLS = &model.ServerTLS{}
			return p.TLS, noValues(l)
		}, nil),
	{Name: "send_proxy", Values: "[1|2]", Help: "Begins each connection with a PROXY protocol header of this version. Default: 1", Read: func(p *pool, l *line) (err error) {
		p.SendProxy = 1
		if l.HasValue() {
			p.SendProxy, err = l.Number(1, 2)
		}
		return err
	}},
	{Name: "connect_timeout", Values: "TIME", Help: "How long a connection to a server may take, for requests and checks. Default: 5s", Read: readConnectTimeout},
	reuseRow,
	keyword.Number("queue", "NUMBER", "Requests that may wait while all servers are at `max_conn`. Default: 1000", 0, 1<<24, func(p *pool) *int {
		return &p.Queue
	}),
	keyword.Of("queue_timeout", "TIME", "How long they may wait. Default: 10s", timeout, func(p *pool) *time.Duration {
		return &p.QueueTimeout
	}),
}, failureRows, slices.DeleteFunc(serverRows(func(p *pool) *serverDefaults { return &p.serverDefaults }), func(r keyword.Row[pool]) bool {
	return r.Name == "connect_timeout"
})))

var tlsTable = strict(keyword.Table[model.ServerTLS]{
	keyword.Text("name", "NAME", "The name to send and verify; `*` verifies only the issuer. Default: the server's HOST", func(t *model.ServerTLS) *string {
		return &t.Name
	}),
	keyword.Path("ca_file", "Roots that verify the servers. Default: the system's", func(t *model.ServerTLS) *string {
		return &t.CAFile
	}),
	keyword.Switch("insecure", "Accepts any certificate", func(t *model.ServerTLS) *bool { return &t.Insecure }),
})

var (
	schedulerNames = strings.Fields("rr random lc hash wrr roundrobin wlc leastconn leastactive sh mh dh consistenthash first")
	schedulers     = map[string]model.Scheduler{
		"rr":             model.RoundRobin,
		"wrr":            model.RoundRobin,
		"roundrobin":     model.RoundRobin,
		"random":         model.Random,
		"lc":             model.LeastActive,
		"wlc":            model.LeastActive,
		"leastconn":      model.LeastActive,
		"leastactive":    model.LeastActive,
		"hash":           model.ConsistentHash,
		"sh":             model.ConsistentHash,
		"mh":             model.ConsistentHash,
		"dh":             model.ConsistentHash,
		"consistenthash": model.ConsistentHash,
		"first":          model.First,
	}
)

func readScheduler(p *pool, l *line) error {
	name, err := l.Text()
	if err != nil {
		return err
	}

	p.Scheduler, err = choice(name, schedulerNames, schedulers)
	p.impliedHash = (model.HashKey{})
	switch {
	case name == "dh":
		p.impliedHash.On = model.Path
	case p.Scheduler == model.ConsistentHash:
		p.impliedHash.On = model.Source
	}

	return err
}

var hashKeys = map[string]model.Property{
	"source":   model.Source,
	"path":     model.Path,
	"uri":      model.Query,
	"header":   model.Header,
	"cookie":   model.Cookie,
	"template": model.Value,
}

func readHashKey(p *pool, l *line) error {
	const usage = "source, path, uri, header NAME, cookie NAME or template TEMPLATE"
	words, err := values(l, 1, 2, usage)
	if err != nil {
		return err
	}

	p.HashOn = model.HashKey{On: hashKeys[words[0]]}
	named := p.HashOn.On == model.Header || p.HashOn.On == model.Cookie || p.HashOn.On == model.Value
	if p.HashOn.On == "" || named != (len(words) == 2) {
		return errors.New("expected " + usage)
	}
	if !named {
		return nil
	}

	p.HashOn.Name = words[1]
	if p.HashOn.On == model.Value {
		_, err = template(words[1])
		return err
	}

	return token(words[1], words[0])
}

func cookieName(l *line) (string, error) {
	name, err := l.Text()
	if err == nil {
		err = token(name, "cookie")
	}
	return name, err
}

func protocol(l *line) (model.Protocol, error) {
	name, err := l.Text()
	if err != nil {
		return "", err
	}
	return oneOf(name, model.HTTP1, model.HTTP2, model.FCGI)
}

func amountFrom(least int) func(*line) (amount, error) {
	return func(l *line) (a amount, err error) {
		word, err := l.Text()
		if err != nil {
			return a, err
		}

		word, a.percent = strings.CutSuffix(word, "%")
		if a.percent {
			a.n, err = number(word, least, 100, "a percentage")
		} else {
			a.n, err = number(word, least, math.MaxInt32, "a weight")
		}

		return a, err
	}
}

// readConnectTimeout stores the timeout for requests, and passes it on to the checks in their own unit.
func readConnectTimeout(p *pool, l *line) (err error) {
	p.ConnectTimeout, err = timeout(l)
	if err == nil {
		s := *l.Statement()
		s.Words = []string{s.Keyword(), seconds(p.ConnectTimeout)}
		p.checks = append(p.checks, s)
	}

	return err
}
