package convert

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

const (
	cacheZone   = "proxy_cache_path cache keys_zone=pages:1m; proxy_cache_key $request_uri;"
	cached      = "proxy_cache pages; proxy_cache_valid 200 10m;"
	intercepted = "proxy_intercept_errors on; error_page 403 404 /error.html;"

	plainOK  = "HTTP/1.1 200 OK|"
	ending   = "Content-Length: 5||hello"
	toFile   = "X-Accel-Redirect: /inner/x|"
	download = "Content-Type: image/png|Content-Disposition: attachment|Cache-Control: max-age=60|Set-Cookie: a=1|X-App: 1|"
)

// contractFile has a place for the directives of the application's location.
const contractFile = cacheZone + `
map $upstream_http_x_app $personal { default 1; 1 0; }
server {
	listen ` + front + `; root /WWW; default_type text/plain;
	location / { %s ` + toServer + ` }
	location = /error.html { types { text/html html; } }
	location /inner/ { internal; add_header X-From $upstream_http_x_app; }
	location /koi { charset koi8-r; }
	location @store { proxy_pass http://127.0.0.1:9002; }
	location /store/ {
		internal; proxy_pass http://127.0.0.1:9002;
		set $app $upstream_http_x_app;
		proxy_set_header X-A $app; add_header X-Kept $app; add_header X-Last $upstream_http_x_app;
		proxy_hide_header Content-Type; proxy_hide_header Set-Cookie;
	}
}`

// TestContract compares what nginx and Drover make of a server's answer.
func TestContract(t *testing.T) {
	rows := map[string]struct {
		directives, answer    string
		onlyHTTP, onlyFastCGI bool
	}{
		"status text":            {answer: "HTTP/1.1 409 Version exists|X-WP-TotalPages: 3|" + ending},
		"stored status text":     {directives: cached, answer: "HTTP/1.1 200 Fine|" + ending},
		"later version":          {answer: "HTTP/2.0 200 OK|" + ending},
		"second status line":     {answer: plainOK + plainOK + ending, onlyHTTP: true},
		"name that is no token":  {answer: plainOK + "Odd(name): 1|Oddline|" + ending},
		"two carriage returns":   {answer: plainOK + "X-App: 1\r|" + ending},
		"identity":               {answer: plainOK + "Transfer-Encoding: identity|" + ending},
		"chunks with line feeds": {answer: plainOK + "Transfer-Encoding: chunked||5\nhello\n0\n\n", onlyHTTP: true},
		"malformed length":       {answer: plainOK + "Content-Length: ||hello", onlyFastCGI: true},
		"refresh":                {directives: "proxy_redirect http://app/ https://shop/;", answer: plainOK + "Refresh: 1; URL=http://app/a|" + ending, onlyHTTP: true},

		"redirect":                         {answer: "HTTP/1.1 200 Fine|" + toFile + download + ending},
		"redirect with the file's length":  {answer: plainOK + toFile + "Content-Length: 300000||"},
		"redirect with a malformed length": {answer: plainOK + toFile + "Content-Length: ||"},
		"redirect with a cache":            {directives: cached, answer: plainOK + toFile + "Content-Length: 12||"},
		"redirect to a missing file":       {answer: plainOK + "X-Accel-Redirect: /inner/missing|Set-Cookie: a=1||"},
		"redirect with an empty type":      {answer: plainOK + toFile + "Content-Type: ||"},
		"redirect with two types":          {answer: plainOK + toFile + "Content-Type: a/a|Content-Type: b/b||"},
		"redirect upwards":                 {answer: plainOK + "X-Accel-Redirect: /inner/../users||"},
		"redirect to a server":             {answer: plainOK + "X-Accel-Redirect: /store/x?a=1|" + download + "|"},
		"redirect to a label":              {answer: plainOK + "X-Accel-Redirect: @store|" + download + "|"},
		"redirect to a missing label":      {answer: plainOK + "X-Accel-Redirect: @missing||"},
		"redirect that is ignored":         {directives: "proxy_ignore_headers X-Accel-Redirect;", answer: plainOK + toFile + ending},
		"error page before a redirect":     {directives: intercepted, answer: "HTTP/1.1 403 No|" + toFile + "|"},
		"error without its body":           {directives: intercepted, answer: "HTTP/1.1 404 No|Content-Length: 9||"},
		"error of an error page":           {directives: "proxy_intercept_errors on; error_page 500 /oops;", answer: "HTTP/1.1 500 No|X-App: 1|" + ending},

		"hidden headers":              {answer: plainOK + "X-Accel-Buffering: yes|X-Accel-Limit-Rate: off|X-Accel-Expires: 9|X-Accel-Other: 1|" + ending},
		"passed header":               {directives: "proxy_pass_header X-Accel-Buffering;", answer: plainOK + "X-Accel-Buffering: no|" + ending},
		"variable of a hidden header": {directives: cached + "proxy_hide_header X-App; add_header X-Out $upstream_http_x_app;", answer: plainOK + "X-App: 1|" + ending},
		"charset":                     {answer: plainOK + toFile + "X-Accel-Charset: koi8-r||"},

		"expires at once":        {directives: cached, answer: plainOK + "X-Accel-Expires: 0|" + ending},
		"expires later":          {directives: "proxy_cache pages;", answer: plainOK + "X-Accel-Expires: 600|Cache-Control: max-age=0|" + ending},
		"expires at a time":      {directives: "proxy_cache pages;", answer: plainOK + "X-Accel-Expires: @4000000000|" + ending},
		"has expired":            {directives: cached, answer: plainOK + "X-Accel-Expires: @1|" + ending},
		"expires is ignored":     {directives: cached + "proxy_ignore_headers X-Accel-Expires;", answer: plainOK + "X-Accel-Expires: 0|" + ending},
		"header forbids storing": {directives: cached + "proxy_no_cache $upstream_http_x_app;", answer: plainOK + "X-App: 1|" + ending},
		"first line counts":      {directives: cached + "proxy_no_cache $personal;", answer: plainOK + "X_App: 1|X-App: 2|" + ending},
		"map allows storing":     {directives: cached + "proxy_no_cache $personal;", answer: plainOK + "X-App: 1|" + ending},
	}

	file := strings.ReplaceAll(contractFile, "/WWW", newRoot(t))
	trials := map[string]trial{}
	for name, row := range rows {
		text := fmt.Sprintf(file, row.directives)
		if !row.onlyFastCGI {
			trials[name] = trial{"nginx", text, reply(row.answer)}
		}
		if !row.onlyHTTP {
			trials[name+" by FastCGI"] = trial{"nginx", byFastCGI.Replace(text), reply(row.answer)}
		}
	}

	runTrials(t, trials)
}

// A reply is a play of two requests, which the application answers with this text. A second server stores files.
type reply string

func (text reply) run(s *scene) report {
	var visits atomic.Int32
	s.application(9001, func(string, http.Header) string {
		visits.Add(1)
		return string(text)
	})
	s.application(9002, func(uri string, h http.Header) string {
		return plainOK + "Content-Type: binary/stored|Cache-Control: private|Set-Cookie: b=2||" + uri + " " + h.Get("X-A")
	})

	s.begin()

	r := report{}
	for _, aspect := range []string{"first response", "second response"} {
		r[aspect] = summary(s.call("127.0.0.2", "GET /x.php HTTP/1.0|"))
	}

	r["visits"] = fmt.Sprint(visits.Load())
	return r
}

// Each program has its own values for some headers, and its own error pages. Drover drops the odd lines.
var (
	ownHeader = regexp.MustCompile(`(?i)^(Date|Server|Connection|Content-Length|ETag|Age):|^Odd`)
	ownPage   = regexp.MustCompile(`^(<html>|\d{3} )`)
)

// summary returns a response without its version, and with sorted headers.
func summary(response string) string {
	head, body, _ := strings.Cut(response, "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	_, status, _ := strings.Cut(lines[0], " ")

	headers := slices.DeleteFunc(lines[1:], ownHeader.MatchString)
	if ownPage.MatchString(body) {
		body = "own page"
		headers = slices.DeleteFunc(headers, func(line string) bool {
			return strings.HasPrefix(line, "Content-Type:") || line == "Cache-Control: no-store"
		})
	}

	slices.Sort(headers)
	return fmt.Sprint(status, headers, body)
}
