package convert

import (
	"math/rand/v2"
	"strings"
)

var pages = []play{randomTour(rand.New(rand.NewPCG(1, 4)), false)}

const nginxBuffers = `client_body_buffer_size 1k; client_header_buffer_size 128; client_body_in_single_buffer on; client_body_temp_path body 1 2;
proxy_buffers 4 1k; proxy_buffer_size 1k; proxy_busy_buffers_size 2k; proxy_temp_file_write_size 1k; proxy_temp_path proxy 1;
fastcgi_buffers 4 1k; fastcgi_buffer_size 1k; fastcgi_busy_buffers_size 2k; fastcgi_temp_file_write_size 1k; fastcgi_temp_path fastcgi 1;
output_buffers 1 1k; postpone_output 1; connection_pool_size 256; request_pool_size 256;
sendfile on; sendfile_max_chunk 64k; tcp_nopush on; tcp_nodelay off; aio threads; aio_write on; directio 1m; directio_alignment 4k; read_ahead 1m;
open_file_cache max=2; open_file_cache_errors on; open_file_cache_min_uses 2; open_file_cache_valid 1s;
proxy_socket_keepalive on; fastcgi_socket_keepalive on; reset_timedout_connection on;
`

const nginxIdle = `ssl_client_certificate none.pem; ssl_verify_depth 0; ssl_trusted_certificate none.pem; ssl_stapling_verify on; limit_conn_status 444;
resolver_timeout 1ms; sub_filter_once off; sub_filter_types *; autoindex_exact_size off; autoindex_localtime on;
`

func nginxFiles(lines string) string {
	return "server {\nlisten " + front + "; server_name one.example; root /WWW;\n" + lines + "location /b/ { " + toServer + " }\n}\n"
}

var proofs = []proof{
	{"nginx", "buffers", nginxWith(serverLines(nil, "server 127.0.0.1:900%d%s;", "")+"zone app 1m;\n", nginxBuffers), transfers},
	{"nginx", "buffers of files", nginxFiles(nginxBuffers), pages},
	{"nginx", "lines without their partners", nginxFiles(nginxIdle), pages},
	{"haproxy", "sockets", haproxyWith(haproxySockets + serverLines(nil, "server s%d 127.0.0.1:900%[1]d%s", "")), transfers},
}

var haproxySockets = strings.ReplaceAll(`option splice-auto, option splice-request, `+
	`option splice-response, option tcp-smart-accept, option tcp-smart-connect, option contstats, option socket-stats, `+
	`id 7, description a site, backlog 10, `, ", ", "\n")

// unseen has, by reason, the ignored directives that no play runs. A + stands for a blank.
var unseen = map[string]map[string]string{
	"nginx": {
		"they set the peer's own process up": `user pid daemon master_process worker_aio_requests worker_connections worker_cpu_affinity
			worker_priority worker_processes worker_rlimit_core worker_rlimit_nofile worker_shutdown_timeout load_module pcre_jit timer_resolution
			thread_pool lock_file env working_directory accept_mutex accept_mutex_delay multi_accept debug_connection use epoll_events
			open_file_cache_events uwsgi_temp_path scgi_temp_path`,
		"they change only logs": `error_log log_not_found rewrite_log limit_req_log_level limit_conn_log_level uninitialized_variable_warn
			access_log log_format log_subrequest open_log_file_cache`,
		"they size a hash table, which the peer builds or refuses at its start": `types_hash_bucket_size types_hash_max_size
			server_names_hash_bucket_size server_names_hash_max_size variables_hash_bucket_size variables_hash_max_size map_hash_bucket_size
			map_hash_max_size proxy_headers_hash_bucket_size proxy_headers_hash_max_size`,
		"the peer ignores them too": "http2_idle_timeout http2_recv_timeout http2_max_requests http2_max_field_size http2_max_header_size",
		"they act below the messages, in TCP, TLS, HTTP/2 or deflate": `grpc_socket_keepalive ssl_buffer_size ssl_session_cache ssl_session_ticket_key
			ssl_session_tickets ssl_session_timeout ssl_dhparam proxy_ssl_session_reuse http2_recv_buffer_size http2_body_preread_size
			http2_chunk_size http2_pool_size http2_streams_index_size http2_max_concurrent_pushes gzip_comp_level gzip_buffers gzip_window gzip_hash
			gzip_no_buffer`,
	},
	"haproxy": {
		"they set the peer's own process up": `bind-process busy-polling chroot cpu-map daemon debug enabled expose-experimental-directives fd-hard-limit
gid group hard-stop-after insecure-fork-wanted insecure-setuid-wanted localpeer master-worker maxpipes mworker-max-reloads nbproc nbthread
node noepoll nopoll nosplice pidfile quiet server-state-base server-state-file set-dumpable spread-checks stats+bind-process stats+maxconn
stats+socket stats+timeout strict-limits thread-groups uid ulimit-n user zero-warning server+id server+init-addr`,
		"they change only logs": `capture declare error-log-format http-request+capture http-request+set-log-level http-response+set-log-level log no+log
log-format-sd log-send-hostname log-tag option+dontlog-normal option+dontlognull option+http-ignore-probes option+httplog option+httpslog
option+log-health-checks option+log-separate-errors option+logasap option+tcplog`,
		"they act only through another line, which has its own outcome": `dynamic-cookie-key filter+cache filter+compression filter+fcgi-app fullconn
hash-type stick-table timeout+tarpit unique-id-format`,
		"the peer ignores it too":                    "option+http-use-htx",
		"they act below the messages, in TCP or TLS": "server+no-sslv3 server+no-tlsv10 server+no-tlsv11 server+tfo",
	},
}
