package nginx

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An importer holds what the servers of a file share.
type importer struct {
	*convert.Result
	folder    string
	upstreams map[string]*upstream
	zones     map[string]*zone
	pools     map[poolKey]string
}

// Import translates the text of an nginx.conf, or of a file that its http block includes. It returns an error for a file
// that nginx refuses.
func Import(file, text string) (*convert.Result, error) {
	im := &importer{
		Result: convert.NewResult(), folder: configFolder(file),
		upstreams: map[string]*upstream{}, zones: map[string]*zone{}, pools: map[poolKey]string{},
	}
	top, err := (&parser{report: &im.Report, folder: im.folder}).file(file, text, 0)
	if err != nil {
		return nil, err
	}
	root, where := &directive{block: top}, inHTTP
	if slices.ContainsFunc(top, func(d *directive) bool { return d.name == "http" || d.name == "events" }) {
		where = inMain
	}
	v := validator{whole: where == inMain, declared: map[string]bool{"format combined": true}}
	if err := v.block(root, where); err != nil {
		return nil, err
	}
	s := defaults()
	if where == inMain { // a smaller file inherits a type that we don't know
		top, s.defaultType = httpBlock(top), "text/plain"
	}
	im.http(top, s)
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

// httpBlock returns the content of the http block, and settles the other directives of the main context.
func httpBlock(top []*directive) (http []*directive) {
	for _, d := range top {
		switch {
		case d.name == "http":
			d.Translate()
			http = append(http, d.block...)
		case d.name == "stream":
			d.Refuse("this is layer 4: write a virtual_server for it")
		case d.name == "events" || ignored(d.name) == ownProcess || ignored(d.name) == ownLog:
			d.walk(func(d *directive) { d.Ignore(ownProcess) })
		default:
			d.Refuse("the proxy has nothing like it")
		}
	}
	return http
}

func (im *importer) http(list []*directive, parent settings) {
	var rest, blocks []*directive
	for _, d := range list {
		switch d.name {
		case "upstream":
			im.readUpstream(d)
		case "limit_req_zone":
			im.readZone(d)
		case "server":
			blocks = append(blocks, d)
		case "map", "geo", "split_clients":
			if isBuiltIn(d.args[len(d.args)-1]) {
				d.Refuse("it changes a variable of nginx's own")
				rest = append(rest, d)
			}
			d.walk(func(d *directive) { d.Ignore("a variable counts only where it is used") })
		default:
			rest = append(rest, d)
		}
	}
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

// The reasons why a directive is ignored.
const (
	ownProcess  = "a setting of nginx's own process"
	ownLog      = "logs are set by access_log in Drover's proxy block"
	tuning      = "it tunes buffers or connections"
	ownTLS      = "Drover uses TLS 1.2 and 1.3 with Go's ciphers and sessions"
	ownGzip     = "Drover decides which text responses are worth compressing"
	ownResolver = "Drover resolves names with the system's resolver"
	noCache     = "it has no effect without proxy_cache"
)

// ignorable lists the directives for each reason. A name that ends in _ stands for all in the grammar that begin with it.
var ignorable = [][2]string{
	{ownProcess, "user pid daemon master_process worker_ load_module pcre_jit timer_resolution thread_pool lock_file env"},
	{ownLog, "access_log error_log log_format log_not_found log_subrequest rewrite_log open_log_file_cache limit_req_log_level"},
	{tuning, `sendfile sendfile_max_chunk tcp_nopush tcp_nodelay aio directio types_hash_ server_names_hash_ variables_hash_ map_hash_
		proxy_headers_hash_ keepalive keepalive_requests keepalive_time keepalive_disable send_timeout client_body_timeout
		client_body_buffer_size client_header_buffer_size client_body_temp_path proxy_temp_
		fastcgi_temp_path uwsgi_temp_path scgi_temp_path proxy_buffering proxy_buffers proxy_buffer_size proxy_busy_buffers_size
		proxy_max_temp_file_size proxy_request_buffering proxy_socket_keepalive proxy_http_version open_file_ output_buffers
		reset_timedout_connection lingering_ zone chunked_transfer_encoding http2 http2_ proxy_next_upstream_timeout`},
	{ownTLS, `ssl_ciphers ssl_prefer_server_ciphers ssl_session_ ssl_dhparam ssl_ecdh_curve ssl_stapling ssl_stapling_verify
		ssl_buffer_size ssl_trusted_certificate proxy_ssl_session_reuse proxy_ssl_protocols`},
	{ownGzip, "gzip_ gunzip"},
	{noCache, "proxy_cache_ proxy_no_cache"},
	{"Drover resolves names with the system's resolver", "resolver resolver_timeout"},
	{"Drover never sends its version", "server_tokens"},
	{"it has no effect without the guard that uses it", "auth_basic_user_file ssl_client_certificate ssl_verify_depth limit_conn_zone limit_conn_status"},
}

// ignored returns why a directive needs no translation, or "".
func ignored(name string) string {
	if forms()[name] == nil {
		return ""
	}
	for _, group := range ignorable {
		for word := range strings.FieldsSeq(group[1]) {
			if word == name || strings.HasSuffix(word, "_") && strings.HasPrefix(name, word) {
				return group[0]
			}
		}
	}
	return ""
}

// harmless are directives that Drover lacks, and that keep no request out. Any other unknown directive may be a guard.
const harmless = ` sub_filter sub_filter_once sub_filter_types proxy_cache proxy_cookie_path proxy_cookie_domain proxy_cookie_flags charset
	autoindex underscores_in_headers proxy_pass_header proxy_ignore_headers proxy_ignore_client_abort types etag brotli mirror
	absolute_redirect port_in_redirect server_name_in_redirect merge_slashes `

func isHarmless(name string) bool { return slices.Contains(strings.Fields(harmless), name) }

// fixed returns the actions of a fixed response without a body.
func fixed(status int) model.Actions { return model.Actions{Answer: &model.Answer{Status: status}} }
