package nginx

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An importer holds what the servers of a file share.
type importer struct {
	*convert.Result
	folder    string
	upstreams map[string]*upstream
	pools     map[poolKey]string
	blocks    map[string]*directive // map, geo and split_clients, by their variables
	zones     map[string]zone       // of limit_req_zone
	rates     map[model.Limit]*model.Limit
	perClient map[string]bool          // the zones of limit_conn that count by the client's address
	inactive  map[string]time.Duration // for which each cache keeps what nobody asks for
	timeouts  map[string]time.Duration // see longest

	readsForwardedFor bool // some real_ip_header names X-Forwarded-For
	readsRecursively  bool // some real_ip_recursive is on
}

// Import translates the text of an nginx.conf, or of a file that its http block includes. It
// returns an error for a file that nginx refuses.
func Import(file, text string) (*convert.Result, error) {
	im := &importer{
		Result:    convert.NewResult(),
		folder:    configFolder(file),
		upstreams: map[string]*upstream{},
		pools:     map[poolKey]string{},
		blocks:    map[string]*directive{},
		zones:     map[string]zone{},
		rates:     map[model.Limit]*model.Limit{},
		perClient: map[string]bool{},
		timeouts:  map[string]time.Duration{},
		inactive:  map[string]time.Duration{},
	}

	top, err := (&parser{report: &im.Report, folder: im.folder}).file(file, text, 0)
	if err != nil {
		return nil, err
	}

	root := &directive{block: top}
	where := inHTTP
	isMainBlock := func(d *directive) bool { return d.name == "http" || d.name == "events" || d.name == "stream" }
	if slices.ContainsFunc(top, isMainBlock) {
		where = inMain
	}

	v := validator{whole: where == inMain, declared: map[string]bool{"format combined": true}}
	if err := v.block(root, where); err != nil {
		return nil, err
	}

	if where == inMain {
		im.main(top)
	} else {
		im.http(top, defaults()) // it inherits a default_type that we don't know
	}

	im.refuseUnreadable(root)
	for _, l := range im.Lines {
		if l.Outcome == "" {
			l.Refuse("it is part of a block that was refused")
		}
	}

	return im.Result, nil
}

// configFolder returns the folder of nginx.conf, which relative includes and certificates start from.
func configFolder(file string) string {
	folder, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return filepath.Dir(file)
	}
	if slices.Contains([]string{"conf.d", "sites-enabled", "sites-available"}, filepath.Base(folder)) {
		return filepath.Dir(folder)
	}

	return folder
}

// main translates the directives of the main context.
func (im *importer) main(top []*directive) {
	var streams []*directive
	for _, d := range top {
		switch {
		case d.name == "http":
			s := defaults()
			s.defaultType = "text/plain"
			d.Translate()
			im.http(d.block, s)
		case d.name == "stream":
			streams = append(streams, d)
		case d.name == "events" || reasons()[d.name] != "":
			d.walk(func(d *directive) { d.Ignore(ownProcess) })
		default:
			d.Refuse("%v", errUnknown)
		}
	}

	for _, d := range streams {
		im.stream(d)
	}
}

// definitions reads what the servers of an http or stream block refer to by name. It returns the
// block's settings and servers.
func (im *importer) definitions(list []*directive) (rest, servers []*directive) {
	for _, d := range list {
		switch {
		case !d.valid:
			rest = append(rest, d)
		case d.name == "upstream":
			im.readUpstream(d)
		case d.name == "limit_req_zone" || d.name == "limit_conn_zone":
			im.readZone(d)
		case strings.HasSuffix(d.name, "_cache_path"):
			im.readCachePath(d)
		case d.name == "server":
			servers = append(servers, d)
		case d.isTable() && isBuiltIn(d.args[len(d.args)-1]):
			d.Refuse("it changes a variable of nginx's own")
			rest = append(rest, d)
		case d.isTable():
			im.blocks[variableName(d.args[len(d.args)-1])] = d
			d.walk(func(d *directive) { d.Ignore("a variable counts only where it is used") })
		default:
			rest = append(rest, d)
		}
	}

	return rest, servers
}

func (im *importer) http(list []*directive, parent settings) {
	im.accessLog(list)
	im.surveyRealIP(list)

	rest, blocks := im.definitions(list)
	s := im.settings(parent, rest)
	var servers []*server
	for _, d := range blocks {
		servers = append(servers, im.readServer(d, s))
	}

	im.joinListeners(servers)
	closeUsurpers(servers)
	closeFallbacks(servers)
	im.addSites(servers)
}

// fixed returns the actions of a fixed response without a body.
func fixed(status int) model.Actions { return model.Actions{Answer: &model.Answer{Status: status}} }
