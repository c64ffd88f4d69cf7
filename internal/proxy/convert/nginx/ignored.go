package nginx

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

const (
	ownProcess  = "a setting of nginx's own process"
	ownResolver = "Drover resolves names with the system's resolver"
	ownTLS      = "Drover uses TLS 1.2 and 1.3 with Go's ciphers and curves"
)

// ignorable lists for each reason the directives that neither clients nor servers notice. A name
// that ends in _ stands for all in the grammar that begin with it.
var ignorable = map[string]string{
	ownProcess: `user pid daemon master_process worker_ load_module pcre_jit timer_resolution thread_pool lock_file env working_directory
		accept_mutex accept_mutex_delay multi_accept debug_connection use epoll_events zone`,
	"it is about nginx's error log": `error_log log_not_found rewrite_log limit_req_log_level limit_conn_log_level
		uninitialized_variable_warn`,
	"Drover has one access log for all sites": "access_log log_format log_subrequest open_log_file_cache",
	"it sizes a table of nginx":               "types_hash_ server_names_hash_ variables_hash_ map_hash_ proxy_headers_hash_",
	"it changes where bytes wait, not what arrives": `client_body_buffer_size client_header_buffer_size client_body_temp_path proxy_temp_
		fastcgi_temp_ uwsgi_temp_path scgi_temp_path proxy_buffers proxy_buffer_size proxy_busy_buffers_size fastcgi_buffers fastcgi_buffer_size
		fastcgi_busy_buffers_size output_buffers postpone_output ssl_buffer_size http2_recv_buffer_size http2_body_preread_size http2_chunk_size
		http2_pool_size http2_streams_index_size connection_pool_size request_pool_size client_body_in_single_buffer`,
	"it picks system calls and socket options": `sendfile sendfile_max_chunk tcp_nopush tcp_nodelay aio aio_write directio directio_alignment
		read_ahead open_file_ proxy_socket_keepalive fastcgi_socket_keepalive grpc_socket_keepalive reset_timedout_connection`,
	"nginx 1.22 ignores it too":                             "http2_idle_timeout http2_recv_timeout http2_max_requests http2_max_field_size http2_max_header_size",
	"it changes how fast a handshake is, not its result":    "ssl_session_ ssl_dhparam proxy_ssl_session_reuse",
	"it changes how small a response gets, not its content": "gzip_comp_level gzip_buffers gzip_window gzip_hash gzip_no_buffer",
	"it has no effect without the line that uses it": `ssl_client_certificate ssl_verify_depth ssl_trusted_certificate ssl_stapling_verify
		limit_conn_status http2_max_concurrent_pushes resolver_timeout sub_filter_once sub_filter_types autoindex_exact_size autoindex_localtime`,
}

var reasons = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for reason, words := range ignorable {
		for word := range strings.FieldsSeq(words) {
			for name := range forms() {
				if word == name || strings.HasSuffix(word, "_") && strings.HasPrefix(name, word) {
					all[name] = reason
				}
			}
		}
	}

	return all
})

// Ignored returns the names of the directives that need no translation, wherever they stand.
func Ignored() []string { return slices.Sorted(maps.Keys(reasons())) }

// A difference is what Drover does whatever a directive says.
type difference struct {
	same   string // the value, if any, with which nginx does that too
	remark string
	refuse bool // a site may depend on it; none of these keeps a request out
}

const ownRedirects = "Drover's own redirects name no host or port"

var differences = map[string]difference{
	"keepalive_requests": {remark: "Drover takes any number of requests on a connection"},
	"keepalive_time":     {remark: "Drover keeps a busy connection for any time"},
	"keepalive_disable":  {same: "none", remark: "Drover keeps the connections of all browsers"},
	"lingering_close":    {same: "on", remark: lingers},
	"lingering_time":     {same: "30s", remark: lingers},
	"lingering_timeout":  {same: "5s", remark: lingers},

	"chunked_transfer_encoding":    {same: "on", remark: "Drover sends chunks if it does not know a length"},
	"proxy_max_temp_file_size":     {remark: ownBuffers},
	"fastcgi_max_temp_file_size":   {remark: ownBuffers},
	"proxy_ignore_client_abort":    {same: "off", remark: leaves},
	"fastcgi_ignore_client_abort":  {same: "off", remark: leaves},
	"http2":                        {same: "on", remark: "Drover offers HTTP/2 with all TLS"},
	"http2_max_concurrent_streams": {remark: "Drover has its own number of streams"},
	"http2_push":                   {same: "off", remark: "Drover pushes nothing"},
	"http2_push_preload":           {same: "off", remark: "Drover pushes nothing"},

	"ssl_ciphers":               {remark: ownTLS},
	"ssl_ecdh_curve":            {same: "auto", remark: ownTLS},
	"ssl_prefer_server_ciphers": {same: "on", remark: ownTLS},
	"ssl_conf_command":          {remark: ownTLS},
	"proxy_ssl_protocols":       {remark: ownTLS},
	"proxy_ssl_ciphers":         {remark: ownTLS},
	"ssl_stapling":              {same: "off", remark: "Drover staples no OCSP response"},
	"ssl_early_data":            {same: "off", remark: "Drover takes no early data"},

	"proxy_force_ranges": {same: "off", remark: "Drover leaves ranges to the server"},
	"msie_padding":       {same: "off", remark: "Drover pads no error page"},
	"gzip_static":        {same: "off", remark: "Drover does not look for a .gz file"},
	"gunzip":             {same: "off", remark: "Drover unpacks no response", refuse: true},
	"brotli":             {same: "off", remark: "Drover compresses only with gzip"},
	"charset_types":      {remark: "Drover adds the charset to HTML, XML, JavaScript and plain text"},
	"if_modified_since": {
		same:   "before",
		remark: "Drover answers 304 for a file that is no newer than the client's",
	},
	"server_tokens":           {same: "off", remark: "Drover never sends its version"},
	"resolver":                {remark: ownResolver},
	"absolute_redirect":       {same: "off", remark: ownRedirects},
	"port_in_redirect":        {remark: ownRedirects},
	"server_name_in_redirect": {same: "off", remark: ownRedirects},
	"recursive_error_pages":   {same: "off", remark: "Drover follows one error_page for a request"},

	"merge_slashes":        {same: "on", remark: "Drover's rules see a path without repeated slashes"},
	"mirror":               {same: "off", remark: "the proxy sends a request to one server", refuse: true},
	"limit_rate":           {same: "0", remark: "the proxy does not slow a response down", refuse: true},
	"sub_filter":           {remark: "the proxy does not change a body", refuse: true},
	"proxy_cookie_path":    {same: "off", remark: ownCookies, refuse: true},
	"proxy_cookie_domain":  {same: "off", remark: ownCookies, refuse: true},
	"proxy_cookie_flags":   {same: "off", remark: ownCookies, refuse: true},
	"fastcgi_catch_stderr": {remark: "the proxy does not take a script's message for a failure", refuse: true},
}

const (
	lingers    = "Drover reads the rest of a refused body for up to 30 s"
	ownBuffers = "Drover reads ahead of a slow client as far as buffer_disk allows"
	leaves     = "Drover closes the connection to the server when the client leaves"
	ownCookies = "the proxy does not change a server's cookies"
)

func (diff difference) report(d *directive) {
	switch {
	case diff.same != "" && d.arg(0) == diff.same:
		d.Translate()
	case diff.refuse:
		d.Refuse("%s", diff.remark)
	default:
		d.Note(diff.remark)
	}
}
