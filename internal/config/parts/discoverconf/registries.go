package discoverconf

import (
	"errors"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A ZooKeeperSource is the providers of a Dubbo service. It has an Interface, an Application, or both.
type ZooKeeperSource struct {
	Hosts       []string // HOST:PORT
	Root        string   // the registry's group, or DubboRoot
	Interface   string   // Dubbo 2: the children of ROOT/INTERFACE/providers
	Application string   // Dubbo 3: the children of ROOT/APPLICATION, or of /services/APPLICATION for DubboRoot
	Protocol    string   // dubbo
	// Group and Version select providers. Empty means that the file has not set them.
	Group, Version     string
	User, PasswordFile string // for digest authentication
}

// DubboRoot is the root of a Dubbo registry that has no group.
const DubboRoot = "/dubbo"

// A KubernetesSource is the EndpointSlices of a Service. The source fills in what is empty as a pod would: Server from
// the environment, and Namespace, TokenFile and CAFile from the service account.
type KubernetesSource struct {
	Server    string // a URL
	Namespace string
	Service   string
	PortName  string
	// OtherFamily is IPv4 or IPv6 if the block has no network of that family. A dual-stack Service has slices of both.
	OtherFamily string
	HTTPClient
}

// A ConsulSource is the instances of a service in Consul's catalog.
type ConsulSource struct {
	Server     string // a URL
	Service    string
	Tags       []string // an instance must have all
	Datacenter string   // empty means the server's own datacenter
	HTTPClient
}

var registryRows = keyword.Table[builder]{
	parse.Row("zookeeper", "{ ... }: the source is Dubbo's registry in ZooKeeper", readSource((*builder).readZooKeeper)),
	parse.Row("kubernetes", "{ ... }: the source is the EndpointSlices of a Service",
		readSource((*builder).readKubernetes)),
	parse.Row("consul", "{ ... }: the source is a service in Consul", readSource((*builder).readConsul)),
}

func zooKeeper(b *builder) *ZooKeeperSource { return sourceOf(b).ZooKeeper }

var zooKeeperKeywords = keyword.Table[builder]{
	parse.Row("hosts", "HOST[:PORT]...: the ZooKeeper servers. The port defaults to 2181; required", (*builder).readZooKeeperHosts),
	parse.Once("root", "/GROUP, if Dubbo's registry has a group; default: /dubbo for an interface, and /services for an application",
		parse.Path(func(b *builder) *string { return &zooKeeper(b).Root })),
	parse.Once("interface", "the service in Dubbo 2's layout",
		storeWord(func(b *builder) *string { return &zooKeeper(b).Interface })),
	parse.Once("application", "the application in Dubbo 3's layout",
		storeWord(func(b *builder) *string { return &zooKeeper(b).Application })),
	parse.Once("protocol", "the providers' protocol; default: dubbo",
		storeWord(func(b *builder) *string { return &zooKeeper(b).Protocol })),
	parse.Once("group", "the providers' group", storeWord(func(b *builder) *string { return &zooKeeper(b).Group })),
	parse.Once("version", "the providers' version",
		storeWord(func(b *builder) *string { return &zooKeeper(b).Version })),
	parse.Once("user", "the user for digest authentication", storeWord(func(b *builder) *string { return &zooKeeper(b).User })),
	parse.Once("password_file", "PATH: the user's password",
		parse.Path(func(b *builder) *string { return &zooKeeper(b).PasswordFile })),
}

func (b *builder) readZooKeeper(s *syntax.Statement) {
	z := &ZooKeeperSource{Root: DubboRoot, Protocol: "dubbo"}
	sourceOf(b).ZooKeeper = z

	switch before := b.badEntries; {
	case !b.enterSource(zooKeeperKeywords, s):
	case len(z.Hosts) == 0 && b.badEntries > before:
		b.discover.broken = true
	case len(z.Hosts) == 0:
		b.Errorf(s, "expected hosts in it")
	case z.Interface == "" && z.Application == "":
		b.Errorf(s, "expected an interface or an application in it")
	case (z.User == "") != (z.PasswordFile == ""):
		b.Errorf(s, "expected both user and password_file, or neither")
	}
}

// enterSource reads the block of a source, and reports whether it has no mistake.
func (b *builder) enterSource(table keyword.Table[builder], s *syntax.Statement) bool {
	before := b.mistakes()
	if len(s.Values()) > 0 {
		b.Errorf(s, "expected only a block { ... }")
	} else {
		parse.Block(b, s.Keyword(), table, s)
	}

	return b.mistakes() == before
}

func (b *builder) readZooKeeperHosts(s *syntax.Statement) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(s.Values(), " "), ",", " ")) {
		host, port, err := net.SplitHostPort(word)
		if err != nil {
			host = strings.Trim(word, "[]")
			port = "2181"
		}

		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || !isHost(host) {
			b.leaveOut(s, "%q: %v", word, input.Explain(errors.New("expected HOST or HOST:PORT"), word))
			continue
		}

		zooKeeper(b).Hosts = append(zooKeeper(b).Hosts, net.JoinHostPort(host, port))
	}
}

var validHost = lazy.Compile(`^[\w.-]+$`)

// isHost reports whether text is an IP address, or can be a host's name.
func isHost(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil || validHost.MatchString(text)
}

func kubernetes(b *builder) *KubernetesSource { return sourceOf(b).Kubernetes }

var kubernetesKeywords = append(keyword.Table[builder]{
	parse.Once("server", "URL of the API server; default in a pod: the API server of the pod's cluster",
		storeURL(func(b *builder) *string { return &kubernetes(b).Server })),
	parse.Once("namespace", "the Service's namespace; default in a pod: the pod's namespace",
		storeWord(func(b *builder) *string { return &kubernetes(b).Namespace })),
	parse.Once("service", "the Service's name; required",
		storeWord(func(b *builder) *string { return &kubernetes(b).Service })),
	parse.Once("port_name", "the name of the Service's port; needed if the Service has several ports",
		storeWord(func(b *builder) *string { return &kubernetes(b).PortName })),
}, httpClientRows(func(b *builder) *HTTPClient { return &kubernetes(b).HTTPClient })...)

func (b *builder) readKubernetes(s *syntax.Statement) {
	k := &KubernetesSource{}
	sourceOf(b).Kubernetes = k

	switch {
	case !b.enterSource(kubernetesKeywords, s):
	case k.Service == "":
		b.Errorf(s, "expected a service in it")
	default:
		b.checkHTTPClient(s, &k.HTTPClient, k.Server)
	}
}

func consul(b *builder) *ConsulSource { return sourceOf(b).Consul }

var consulKeywords = append(keyword.Table[builder]{
	parse.Once("server", "URL of a Consul agent; required",
		storeURL(func(b *builder) *string { return &consul(b).Server })),
	parse.Once("service", "the service's name; required",
		storeWord(func(b *builder) *string { return &consul(b).Service })),
	parse.Row("tag", "only instances with this tag; may be repeated", func(b *builder, s *syntax.Statement) {
		consul(b).Tags = append(consul(b).Tags, "")
		storeWord(func(b *builder) *string { return &consul(b).Tags[len(consul(b).Tags)-1] })(b, s)
	}),
	parse.Once("datacenter", "the datacenter to look in; default: the datacenter of the Consul agent",
		storeWord(func(b *builder) *string { return &consul(b).Datacenter })),
}, httpClientRows(func(b *builder) *HTTPClient { return &consul(b).HTTPClient })...)

func (b *builder) readConsul(s *syntax.Statement) {
	c := &ConsulSource{}
	sourceOf(b).Consul = c

	switch {
	case !b.enterSource(consulKeywords, s):
	case c.Server == "" || c.Service == "":
		b.Errorf(s, "expected a server and a service in it")
	default:
		b.checkHTTPClient(s, &c.HTTPClient, c.Server)
	}
}
