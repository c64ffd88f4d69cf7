package nginx

import (
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

// A context is a set of the places where a directive can stand.
type context uint

const (
	inMain context = 1 << iota
	inEvents
	inHTTP
	inUpstream
	inServer
	inLocation
	inServerIf
	inLocationIf
	inLimitExcept
	inStream
	inStreamServer

	toServer   = inHTTP | inServer
	toLocation = toServer | inLocation
	toIf       = toLocation | inLocationIf
	toStream   = inStream | inStreamServer
	inScript   = inServer | inLocation | inServerIf | inLocationIf
)

// A form is what nginx demands of a directive. If the usage has no placeholder, its words may be in any case.
type form struct {
	where context
	usage convert.Usage
}

// withBlock are the directives that open a block. repeatable are the directives that may appear
// several times in a block.
var (
	withBlock  = strings.Fields("events http stream upstream server location if limit_except types map geo split_clients")
	repeatable = strings.Fields(`upstream server location if types map geo split_clients env load_module thread_pool debug_connection
		error_log access_log log_format listen server_name return rewrite set allow deny limit_conn
		add_header proxy_set_header grpc_set_header proxy_hide_header proxy_pass_header proxy_ignore_headers proxy_redirect index error_page
		set_real_ip_from ssl_certificate ssl_certificate_key ssl_session_ticket_key ssl_session_cache ssl_protocols proxy_ssl_protocols
		proxy_next_upstream gzip_types gzip_disable gzip_proxied keepalive_disable proxy_cache_path proxy_cache_valid proxy_cache_bypass
		proxy_no_cache proxy_cache_methods proxy_cache_use_stale proxy_cookie_domain proxy_cookie_path proxy_cookie_flags sub_filter
		sub_filter_types mirror http2_push limit_except break auth_request_set ssl_conf_command charset_types fastcgi_param fastcgi_hide_header fastcgi_pass_header
 fastcgi_ignore_headers fastcgi_next_upstream fastcgi_cache_path fastcgi_cache_valid fastcgi_cache_bypass fastcgi_no_cache fastcgi_cache_methods
 fastcgi_cache_use_stale fastcgi_catch_stderr grpc_hide_header grpc_pass_header grpc_next_upstream ip_hash least_conn random hash zone`)
)

var placeholders = map[string]string{
	"<number>":   `\d+`,
	"<count>":    `0*[1-9]\d*`,
	"<size>":     `\d+[kKmM]?`,
	"<length>":   `\d+[kKmMgG]?`,
	"<status>":   `0*[45]\d\d`,
	"<time>":     `\b(\d+y *)?(\d+M *)?(\d+w *)?(\d+d *)?(\d+h *)?(\d+m *)?(\d+s *)?(\d+ms *)?\d*`,
	"<code>":     `0*\d{1,3}`,
	"<url>":      `(https?://|\$scheme)[^\x00]*`,
	"<variable>": `\$[^\x00]+`,
	"<word>":     `[^\x00]+`,
	"<text>":     `([^$\x00]|\$\w|\$\{\w+\})*`, // each $ begins a variable
	"<modifier>": `=|\^~|~\*?`,
	"<level>":    `debug(_\w+)?|info|notice|warn|error|crit|alert|emerg`,
	"<option>":   `\w+(=[^\x00]+)?`,
	"<setting>":  `\w+=[^\x00]+`,
}

const (
	flag      = "on|off"
	protocols = "sslv2|sslv3|tlsv1|tlsv1.1|tlsv1.2|tlsv1.3..."
	failures  = "error|timeout|invalid_header|non_idempotent|updating|http_403|http_404|http_429|http_500|http_502|http_503|http_504|off..."
)

// grammar has the directives that the import translates, ignores or takes for harmless, as nginx
// 1.22 reads them, with the additions of later versions. It maps each usage to the names that have
// it.
var grammar = map[context]map[string]string{
	inMain: {
		"":                    "events http stream",
		flag:                  "daemon master_process pcre_jit",
		"<value>":             "env load_module worker_priority lock_file pid working_directory",
		"<time>":              "timer_resolution worker_shutdown_timeout",
		"<length>":            "worker_rlimit_nofile worker_rlimit_core",
		"auto|<number>":       "worker_processes",
		"auto|<number>...":    "worker_cpu_affinity",
		"<user> [<group>]":    "user",
		"<name> <setting>...": "thread_pool",
	},
	inEvents: {
		flag:       "accept_mutex multi_accept",
		"<value>":  "debug_connection use",
		"<time>":   "accept_mutex_delay",
		"<number>": "worker_connections worker_aio_requests epoll_events",
	},
	inMain | toLocation | toStream: {"<file> [<level>]...": "error_log"},
	inHTTP | inStream: {
		"":       "server",
		"<name>": "upstream",
		"<size>": "http2_recv_buffer_size",
		"<number>": `map_hash_bucket_size map_hash_max_size server_names_hash_bucket_size server_names_hash_max_size
			variables_hash_bucket_size variables_hash_max_size`,
		"<text> <variable>":         "map split_clients",
		"[<variable>] <variable>":   "geo",
		"<name> <text>...":          "log_format",
		"<folder> <setting>...":     "proxy_cache_path fastcgi_cache_path",
		"<text> zone=<word>:<size>": "limit_conn_zone",
		"<text> zone=<word>:<size> rate=<count>r/s|rate=<count>r/m|rate=<count> [sync] | " +
			"<text> rate=<count>r/s|rate=<count>r/m|rate=<count> zone=<word>:<size> [sync]": "limit_req_zone",
	},
	inUpstream: {
		"":                        "ip_hash least_conn",
		"[two [<method>]]":        "random",
		"<text> [consistent]":     "hash",
		"<number> [local]":        "keepalive",
		"<name> [<size>]":         "zone",
		"<time>":                  "keepalive_timeout",
		"<address> [<option>]...": "server",
	},
	inUpstream | toLocation | toStream: {
		"<time>":    "keepalive_time resolver_timeout",
		"<number>":  "keepalive_requests",
		"<word>...": "resolver",
	},
	toStream: {
		flag:        "ssl_preread proxy_protocol proxy_ssl proxy_next_upstream proxy_ssl_verify proxy_ssl_server_name tcp_nodelay proxy_socket_keepalive",
		"<time>":    "proxy_timeout proxy_connect_timeout proxy_next_upstream_timeout",
		"<size>":    "proxy_buffer_size",
		"<number>":  "proxy_next_upstream_tries",
		"<text>":    "proxy_ssl_name proxy_ssl_trusted_certificate",
		"<word>...": "access_log",
	},
	toLocation | inLimitExcept | toStream: {"<network>": "allow deny"},
	toLocation | inLimitExcept:            {"<text>": "auth_basic auth_basic_user_file"},
	toServer | toStream: {
		"<name> <value>": "ssl_conf_command",
		flag:             "ignore_invalid_headers ssl_early_data ssl http2 merge_slashes ssl_prefer_server_ciphers ssl_session_tickets ssl_stapling ssl_stapling_verify underscores_in_headers",
		protocols:        "ssl_protocols",
		"<time>":         "client_header_timeout ssl_session_timeout http2_idle_timeout http2_recv_timeout",
		"<number>":       "http2_max_requests http2_max_concurrent_pushes http2_max_concurrent_streams http2_streams_index_size ssl_verify_depth",
		"<size>":         "connection_pool_size request_pool_size client_header_buffer_size http2_body_preread_size http2_pool_size http2_max_field_size http2_max_header_size ssl_buffer_size",
		"<value>": `ssl_ciphers ssl_client_certificate ssl_dhparam ssl_ecdh_curve ssl_trusted_certificate ssl_certificate ssl_certificate_key
			ssl_session_ticket_key`,
		"<count> <size>":                 "large_client_header_buffers",
		"on|off|optional|optional_no_ca": "ssl_verify_client",

		"off|none|builtin|builtin:<number>|shared:<word>:<size>...": "ssl_session_cache",
	},
	toLocation: {
		flag: `absolute_redirect autoindex chunked_transfer_encoding etag gunzip gzip_no_buffer gzip_vary http2_push_preload log_not_found
			log_subrequest open_file_cache_errors open_file_cache_events port_in_redirect proxy_buffering proxy_cache_background_update
			proxy_cache_convert_head proxy_cache_lock proxy_cache_revalidate proxy_ignore_client_abort proxy_intercept_errors
			proxy_request_buffering proxy_socket_keepalive proxy_ssl_server_name proxy_ssl_session_reuse proxy_ssl_verify real_ip_recursive
			reset_timedout_connection server_name_in_redirect sub_filter_once tcp_nodelay tcp_nopush aio_write autoindex_exact_size
			autoindex_localtime client_body_in_single_buffer recursive_error_pages proxy_pass_request_body proxy_pass_request_headers
			proxy_force_ranges msie_padding grpc_intercept_errors
			grpc_socket_keepalive grpc_ssl_server_name grpc_ssl_verify fastcgi_buffering fastcgi_cache_background_update fastcgi_cache_lock
			fastcgi_cache_revalidate fastcgi_ignore_client_abort fastcgi_intercept_errors fastcgi_keep_conn fastcgi_request_buffering
			fastcgi_socket_keepalive`,
		"<time>": `client_body_timeout grpc_connect_timeout grpc_read_timeout grpc_send_timeout lingering_time lingering_timeout
			proxy_cache_lock_age proxy_cache_lock_timeout proxy_connect_timeout proxy_next_upstream_timeout proxy_read_timeout
			proxy_send_timeout send_timeout open_file_cache_valid fastcgi_connect_timeout fastcgi_read_timeout fastcgi_send_timeout
			fastcgi_cache_lock_age fastcgi_cache_lock_timeout fastcgi_next_upstream_timeout grpc_next_upstream_timeout`,
		"<number>": `open_file_cache_min_uses proxy_cache_min_uses proxy_headers_hash_bucket_size proxy_headers_hash_max_size
			proxy_next_upstream_tries types_hash_bucket_size types_hash_max_size fastcgi_cache_min_uses fastcgi_next_upstream_tries
			grpc_next_upstream_tries`,
		"<size>": `client_body_buffer_size gzip_hash gzip_min_length gzip_window http2_chunk_size proxy_buffer_size proxy_busy_buffers_size
			proxy_max_temp_file_size proxy_temp_file_write_size sendfile_max_chunk postpone_output read_ahead fastcgi_buffer_size
			fastcgi_busy_buffers_size fastcgi_max_temp_file_size fastcgi_temp_file_write_size`,
		"<value>": `auth_request mirror real_ip_header default_type proxy_ssl_trusted_certificate proxy_hide_header proxy_pass_header
			proxy_ssl_ciphers grpc_hide_header grpc_pass_header grpc_ssl_trusted_certificate fastcgi_hide_header fastcgi_pass_header fastcgi_index
			fastcgi_split_path_info fastcgi_catch_stderr`,
		"":                              "types",
		protocols:                       "proxy_ssl_protocols",
		failures:                        "proxy_next_upstream proxy_cache_use_stale fastcgi_next_upstream fastcgi_cache_use_stale grpc_next_upstream",
		"<network>":                     "set_real_ip_from",
		"<text>":                        "http2_push proxy_cache proxy_cache_key proxy_ssl_name grpc_ssl_name fastcgi_cache fastcgi_cache_key",
		"<text>...":                     "proxy_cache_bypass proxy_no_cache fastcgi_cache_bypass fastcgi_no_cache",
		"<word>...":                     "index charset_types gzip_disable gzip_types sub_filter_types",
		"<length>":                      "client_max_body_size proxy_cache_max_range_offset directio_alignment",
		"<status>":                      "limit_conn_status limit_req_status",
		"<name> <text>":                 "proxy_set_header grpc_set_header sub_filter",
		"<zone> <count>":                "limit_conn",
		"<count> <size>":                "gzip_buffers output_buffers proxy_buffers fastcgi_buffers",
		"<time> [<time>]":               "keepalive_timeout",
		"<folder> [<count>]...":         "client_body_temp_path fastcgi_temp_path proxy_temp_path scgi_temp_path uwsgi_temp_path",
		"[<code>|any]... <time>":        "proxy_cache_valid fastcgi_cache_valid",
		"<variable> <text>":             "auth_request_set",
		"<name> <text> [if_not_empty]":  "fastcgi_param",
		"all|any":                       "satisfy",
		"off|exact|before":              "if_modified_since",
		"on|off|if_not_owner":           "disable_symlinks",
		"off|<length>":                  "directio",
		"off|<setting>...":              "open_file_cache open_log_file_cache",
		"off | <from> <to>":             "proxy_cookie_domain proxy_cookie_path",
		"off | <cookie> <word>...":      "proxy_cookie_flags",
		"on|off|always":                 "gzip_static lingering_close",
		"on|off|build":                  "server_tokens",
		"1.0|1.1":                       "gzip_http_version",
		"1.0|1.1|2":                     "proxy_http_version",
		"1|2|3|4|5|6|7|8|9":             "gzip_comp_level",
		"info|notice|warn|error":        "limit_req_log_level limit_conn_log_level",
		"get|head|post...":              "proxy_cache_methods fastcgi_cache_methods",
		"none|msie6|safari...":          "keepalive_disable",
		"off|default | <from> <to>":     "proxy_redirect",
		"on|off|threads|threads=<pool>": "aio",

		"zone=<word>|burst=<count>|delay=<count>|nodelay...":                         "limit_req",
		"off|expired|no-cache|no-store|private|no_last_modified|no_etag|auth|any...": "gzip_proxied",
		"x-accel-redirect|x-accel-expires|x-accel-limit-rate|x-accel-buffering|x-accel-charset|" +
			"expires|cache-control|set-cookie|vary...": "proxy_ignore_headers fastcgi_ignore_headers",
	},
	toIf: {
		flag:                             "gzip sendfile brotli",
		"<text>":                         "charset root limit_rate",
		"[modified] <text>":              "expires",
		"<name> <text> [always]":         "add_header",
		"<code>... [=|=<number>] <text>": "error_page",

		"<file> [<format> [gzip|gzip=<count>|buffer=<size>|flush=<time>|if=<text>]...]": "access_log",
	},
	inServer | inStreamServer: {"<address> [<option>]...": "listen", "<name>...": "server_name"},
	inServer | inLocation: {
		"[<modifier>] <path>": "location",
		"<text> <text>...":    "try_files",
		"<condition>...":      "if",
	},
	inLocation: {
		"":            "internal empty_gif",
		"<text>":      "alias",
		"[on]":        "stub_status",
		"<method>...": "limit_except",
	},
	inLocation | inLocationIf:                                  {"<text>": "grpc_pass fastcgi_pass"},
	inLocation | inLocationIf | inLimitExcept | inStreamServer: {"<text>": "proxy_pass"},
	inHTTP | inScript:                                          {flag: "rewrite_log uninitialized_variable_warn"},
	inScript: {
		"":                        "break",
		"<code> [<text>] | <url>": "return",
		"<variable> <text>":       "set",
		"<regexp> <text> [last|break|redirect|permanent]": "rewrite",
	},
}

// forms returns the grammar by the directives' names.
var forms = sync.OnceValue(func() map[string][]form {
	all := map[string][]form{}
	for where, usages := range grammar {
		for usage, names := range usages {
			f := form{where, convert.NewUsage(usage, placeholders)}
			for name := range strings.FieldsSeq(names) {
				all[name] = append(all[name], f)
			}
		}
	}

	return all
})
