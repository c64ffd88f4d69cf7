package convert

// A feature is a part of a portal. Each of its texts is a list of directives, apart from headers.
type feature struct {
	http, server, app string // for HAProxy, app has the lines of the section
	caches            bool
	headers           string // that the application adds to a user's page
	denial            string // that it adds to a refusal
}

const (
	password = "auth_basic staff; auth_basic_user_file /WWW/users;"
	onlyAnn  = "allow 127.0.0.2; deny all;"
	picture  = "Content-Type: image/png|Cache-Control: max-age=600|"
	sameDate = "Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT|"
)

// answerFeatures are the ways in which an application allows or forbids storing.
var answerFeatures = map[string]feature{
	"picture":    {caches: true, headers: picture},
	"public":     {caches: true, headers: "Cache-Control: public, max-age=600|"},
	"private":    {caches: true, headers: "Cache-Control: private|"},
	"no-cache":   {caches: true, headers: "Cache-Control: no-cache|" + sameDate},
	"new cookie": {caches: true, headers: "Set-Cookie: next=secret-of-USER|"},
	"vary":       {caches: true, headers: "Vary: Cookie, X-Who, X-Real-IP, Authorization|"},
}

var nginxFeatures = map[string]feature{
	"cache":           {caches: true},
	"expires":         {caches: true, headers: "X-Accel-Expires: 0|"},
	"late lifetime":   {caches: true, headers: "Cache-Control: no-cache|X-Accel-Expires: 600|"},
	"expired":         {caches: true, headers: "X-Accel-Expires: @1|"},
	"personal header": {caches: true, app: "proxy_no_cache $upstream_http_x_personal;", headers: "X-Personal: 1|"},
	"personal map": {
		caches: true, http: "map $upstream_http_x_kind $own { account 1; }",
		app: "proxy_no_cache $own; proxy_hide_header X-Kind;", headers: "X-Kind: account|",
	},
	"cookie switch": {caches: true, app: "proxy_no_cache $cookie_session $http_x_who $http_authorization;"},
	"path switch":   {caches: true, server: "set $skip 0; if ($uri ~ ^/(old|app)/) { set $skip 1; }", app: "proxy_no_cache $skip;"},
	"key":           {caches: true, server: "proxy_cache_key $request_uri$cookie_session$http_x_who$remote_addr;"},
	"stale":         {caches: true, app: "proxy_cache_use_stale updating http_500;"},

	"download":                {headers: toFile},
	"picture download":        {caches: true, headers: toFile + picture},
	"download from a store":   {headers: "X-Accel-Redirect: @store|"},
	"guarded download":        {headers: "X-Accel-Redirect: /staff/x|"},
	"download with a refusal": {app: "proxy_intercept_errors on; error_page 403 /error.html;", denial: toFile},
	"ignored download":        {app: "proxy_ignore_headers X-Accel-Redirect;", denial: "X-Accel-Redirect: /inner/x?secret-note|"},
	"hidden header":           {app: "proxy_hide_header X-Note;", headers: "X-Note: secret-note|", denial: "X-Note: secret-note|"},

	"address":             {app: onlyAnn},
	"password":            {app: password},
	"site's password":     {server: password},
	"address or password": {server: "satisfy any; allow 127.0.0.3; deny all;"},
	"subrequest":          {app: "auth_request /auth;"},
	"rerouted subrequest": {server: "auth_request /auth/again; location = /no { internal; return 403; }"},
	"login page":          {server: "error_page 401 = @login; location @login { return 302 /login; }"},
	"blocked cookie":      {app: "if ($cookie_session = bob) { return 403; }"},
	"needed header":       {server: "if ($http_x_team != staff) { return 403; }"},
	"blocked host":        {http: "map $http_x_from $bad { hostnames; *.bad.example 1; }", app: "if ($bad) { return 403; }"},

	"rewrite":                  {server: "rewrite ^/old/(.*) /app/$1 last;"},
	"rewrite in a location":    {server: "location /old/ { rewrite ^ /app/page.php last; }"},
	"rewrite to staff":         {server: "rewrite ^/missing /staff/x last;"},
	"front controller":         {server: "location /missing { try_files $uri /app/page.php; }"},
	"index":                    {server: "index x;"},
	"error page":               {server: "proxy_intercept_errors on; error_page 500 /error.html;"},
	"failing error page":       {app: "error_page 500 /app/broken.php;", http: "proxy_intercept_errors on;"},
	"guarded error page":       {server: "error_page 403 404 /staff/x;"},
	"application's error page": {server: "error_page 404 = /app/page.php;"},
}

var haproxyFeatures = map[string]feature{
	"address":            {app: "http-request deny if { path_beg /app/ } !{ src 127.0.0.2 }"},
	"password":           {app: "http-request auth unless { http_auth(staff) }"},
	"blocked cookie":     {app: "http-request deny if { cook(Session) bob }"},
	"needed header":      {app: "http-request deny unless { hdr(x-team) staff }"},
	"last value":         {app: "http-request set-header X-Who %[req.hdr(x-chain)]"},
	"hidden header":      {app: "http-response del-header X-Note", headers: "X-Note: secret-note|", denial: "X-Note: secret-note|"},
	"lifetime for nginx": {caches: true, headers: "X-Accel-Expires: 600|"},
	"download for nginx": {headers: "X-Accel-Redirect: /app/broken.php|"},
	"rewrite":            {app: `http-request replace-path ^/old/(.*) /app/\1`},
}

// add merges another feature into f.
func (f *feature) add(other feature) {
	f.http += other.http + "\n"
	f.server += other.server + "\n"
	f.app += other.app + "\n"
	f.caches = f.caches || other.caches
	f.headers += other.headers
	f.denial += other.denial
}

func (f feature) nginx() string {
	if f.caches {
		f.app += cached
	}

	return cacheZone + f.http + `server {
	listen ` + front + `; root /WWW; proxy_set_header X-Real-IP $remote_addr;
	` + f.server + `
	location /app/ { ` + f.app + toServer + ` }
	location /inner/ { internal; }
	location /staff/ { ` + onlyAnn + ` }
	location /auth { internal; proxy_pass http://127.0.0.1:9003; }
	location @store { proxy_pass http://127.0.0.1:9002; }
}`
}

func (f feature) haproxy() string {
	if f.caches {
		f.app += "http-request cache-use pages\nhttp-response cache-store pages\n"
	}

	return "userlist staff\nuser ann insecure-password secret\ncache pages\ntotal-max-size 1\n" +
		haproxyWith("option http-server-close\nhttp-request set-header X-Real-IP %ci\n"+f.app+"server s 127.0.0.1:9001\n")
}
