package zookeeper

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
)

// A tree is the nodes of one service in both layouts.
type tree struct {
	source          *discoverconf.ZooKeeperSource
	urls, instances folder // of Dubbo 2, and of Dubbo 3
}

func newTree(source *discoverconf.ZooKeeperSource) *tree {
	t := &tree{source: source}
	if source.Interface != "" {
		t.urls = folder{path: path.Join(source.Root, source.Interface, "providers"), parse: func(name string, _ []byte) (provider, error) {
			return parseURL(name)
		}}
	}

	if source.Application != "" {
		t.instances = folder{path: path.Join(instanceRoot(source.Root), source.Application), hasData: true, parse: func(name string, data []byte) (provider, error) {
			return parseInstance(name, data, source.Protocol)
		}}
	}

	return t
}

// instanceRoot returns the root of Dubbo 3's layout. A registry's group replaces the roots of both layouts.
func instanceRoot(root string) string {
	if path.Clean(root) == discoverconf.DubboRoot {
		return "/services"
	}
	return root
}

// read brings the tree up to date, after the watches of these paths have fired.
func (t *tree) read(r reader, fired []string) error {
	if err := t.urls.read(r, fired); err != nil {
		return err
	}
	return t.instances.read(r, fired)
}

// listing returns the selected providers, sorted by address, and reports whether one of them is warming up.
func (t *tree) listing(now time.Time) (l discovery.Listing, warming bool) {
	selected := map[netip.AddrPort]provider{}
	hasURL := map[netip.AddrPort]bool{}

	take := func(f *folder, r record, wanted bool) {
		twin, ok := selected[r.address]
		switch {
		case r.err != nil:
			l.Skipped = append(l.Skipped, fmt.Sprintf("%s: %v", f.path, r.err))
			if last := len(l.Skipped) - 1; last >= discovery.MaxSkipped { // keep the text of the skipped records that sort first
				shown := l.Skipped[:discovery.MaxSkipped]
				slices.Sort(shown)
				shown[len(shown)-1] = min(shown[len(shown)-1], l.Skipped[last])
				l.Skipped[last] = ""
			}

		case !wanted || r.protocol != t.source.Protocol:

		case !ok || cmp.Or(r.started.Compare(twin.started), cmp.Compare(twin.weight, r.weight), cmp.Compare(twin.application, r.application)) > 0:
			selected[r.address] = r.provider // the node of a restarted provider's last run stays until its session expires
		}
	}

	for _, r := range t.urls.records {
		hasURL[r.address] = true
		take(&t.urls, r, inGroups(t.source.Group, r.group) && matches(version(t.source.Version), r.version))
	}

	for _, r := range t.instances.records {
		take(&t.instances, r, !hasURL[r.address]) // only a URL has the service's group, version and weight
	}

	for _, address := range slices.SortedFunc(maps.Keys(selected), netip.AddrPort.Compare) {
		p := selected[address]
		weight := p.weightAt(now)
		warming = warming || weight < p.weight

		l.Servers = append(l.Servers, discovery.Server{
			Address:   address.Addr(),
			Port:      address.Port(),
			Weight:    weight,
			HasWeight: true,
			By:        p.application,
		})
	}

	slices.Sort(l.Skipped[:min(len(l.Skipped), discovery.MaxSkipped)])
	if len(l.Servers)+len(l.Skipped) == 0 {
		l.Err = t.whyEmpty()
	}

	return l, warming
}

// matches reports whether a consumer that wants this group or version would call a provider that has that one.
func matches(want, has string) bool { return want == "*" || want == has }

// inGroups is matches for groups, of which a consumer may list several.
func inGroups(want, has string) bool {
	return matches(want, has) || has != "" && slices.Contains(strings.Split(want, ","), has)
}

func (t *tree) whyEmpty() error {
	var reasons []string
	for _, f := range []*folder{&t.urls, &t.instances} {
		switch {
		case f.path == "":
		case !f.exists:
			reasons = append(reasons, f.path+" does not exist")
		case len(f.records) == 0:
			reasons = append(reasons, f.path+" is empty")
		default:
			p := f.records[slices.Min(slices.Collect(maps.Keys(f.records)))]
			reasons = append(reasons, fmt.Sprintf("%s has only others, such as protocol %.32q, group %.32q, version %.32q",
				f.path, p.protocol, p.group, p.version))
		}
	}

	return fmt.Errorf("no provider in ZooKeeper: %s", strings.Join(reasons, "; "))
}
