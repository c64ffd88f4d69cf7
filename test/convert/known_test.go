package convert

import (
	"regexp"
	"slices"
	"strings"
)

// A difference is one that we know, and accept.
type difference struct {
	name, reason string
	aspects      string // that may differ, with commas; each also stands for those that begin with it
	in           func(tr trial, peer, drover report) bool
}

var known = []difference{
	{
		"small bodies are collected", "A body's first 64 KiB arrive before a server is picked, also without buffer_requests. A whole body has a length.",
		"a server is held, servers, request, framing", func(tr trial, peer, drover report) bool {
			e, _ := tr.play.(exchange)
			return e.Size > 0 && e.Size < 64<<10 && drover["a server is held"] != "true" &&
				(drover["servers"] == "" && peer["request"] == e.Method+" cut" || drover["servers"] == peer["servers"] && drover["request"] == peer["request"])
		},
	},
	{
		"a silent client gets 408", "nginx closes without a word. HAProxy may blame the server, or pass on its answer to the cut request.",
		"response", func(tr trial, peer, drover report) bool {
			gaveUp := peer["response"] == "cut" || peer["response"] == "own 504" || strings.HasSuffix(peer["request"], " cut")
			return drover["response"] == "own 408" && gaveUp
		},
	},
	{
		"responses are read ahead", "Drover frees a server that HAProxy would hold for a slow client.",
		"a server is held", func(tr trial, _, drover report) bool {
			e, _ := tr.play.(exchange)
			return tr.program == "haproxy" && e.Client == slowReader && drover["a server is held"] == "false"
		},
	},
	{
		"idle connections have no owner", "HAProxy ties an idle connection to its client by default. Drover shares it, and keeps it for a fixed time.",
		"server's connections", func(tr trial, _, _ report) bool {
			c, _ := tr.play.(series)
			return tr.program == "haproxy" && (c.Pause || c.Reconnect)
		},
	},
	{
		"a refusing server is avoided", "HAProxy gives it its share until a check fails, and answers 503. Drover moves on, or answers 502.",
		"response own", func(tr trial, peer, drover report) bool {
			o, ok := tr.play.(outage)
			return ok && tr.program == "haproxy" && (o.Faults[0] == "refusing" || o.Faults[0] == "unreachable") &&
				peer["response own 503"] != "" && drover["response 200 hello"] == "many"
		},
	},
	{
		"a request ends with its client", "HAProxy lets the server finish, and may repeat the request, unless it has option abortonclose.",
		"server's end, servers", func(tr trial, peer, drover report) bool {
			return tr.program == "haproxy" && drover["server's end"] == "dropped" && strings.HasPrefix(peer["servers"], drover["servers"])
		},
	},
	{
		"the whole body is buffered", "With option http-buffer-request, HAProxy waits only for one buffer.",
		"a server is held, servers, request, framing, response", func(tr trial, peer, drover report) bool {
			e, _ := tr.play.(exchange)
			return strings.Contains(tr.text, "http-buffer-request") && (e.Client == slowSender && drover["a server is held"] == "false" ||
				e.Client == quitter && drover["servers"] == "")
		},
	},
	{
		"a buffered body has a length", "With option http-buffer-request, HAProxy passes chunks on.",
		"framing", func(tr trial, peer, _ report) bool {
			return strings.Contains(tr.text, "http-buffer-request") && peer["framing"] == "[chunked] -1"
		},
	},
	{
		"a whole body can be repeated", "The peer repeats no body that it has passed on in parts, even if its file allows the retry.",
		"servers, response, framing", func(tr trial, peer, drover report) bool {
			e, _ := tr.play.(exchange)
			allowed := strings.Contains(tr.text, "retry-on") || strings.Contains(tr.text, "proxy_request_buffering off") && e.Method == "PUT"
			inParts := e.Expect || e.Size > 16<<10
			return allowed && inParts && len(peer["servers"]) == 1 && len(drover["servers"]) > 1
		},
	},
	{
		"sockets may hold a whole body", "A server that wakes up after the timeout reads whatever the kernel has taken.",
		"request", func(tr trial, peer, drover report) bool {
			e, _ := tr.play.(exchange)
			return slices.Contains(e.Answers, "deaf") && e.Size < large && peer["response"] == drover["response"]
		},
	},
	{
		"two lengths are malformed", "nginx 1.22 believes the last. Later versions refuse the response too, because its end is unclear.",
		"response, servers", func(tr trial, _, _ report) bool {
			e, _ := tr.play.(exchange)
			return tr.program == "nginx" && slices.Contains(e.Answers, "two lengths")
		},
	},
	{
		"one failed connect is enough", "Without retries, nginx fails max_fails requests before it avoids the server.",
		"response own", func(tr trial, peer, drover report) bool {
			o, ok := tr.play.(outage)
			failed := func(r report) string { return r["response own 502"] + r["response own 504"] } // "many" sorts last
			return ok && tr.program == "nginx" && (o.Faults[0] == "refusing" || o.Faults[0] == "unreachable") && failed(drover) < failed(peer)
		},
	},
	{
		"a dropping server is avoided", "Without passive checks, the peer gives it its share. Drover stops after three requests that others have answered.",
		"server ", func(tr trial, _, drover report) bool {
			o, ok := tr.play.(outage)
			return ok && (o.Faults[0] == "reset" || o.Faults[0] == "close") && (drover["server 1"] == "3" || drover["server 2"] == "3")
		},
	},
	{
		"bodies for HTTP/1.0 are buffered", "nginx buffers only those in chunks. The import remarks on it.",
		"a server is held, servers, request, framing", func(tr trial, _, drover report) bool {
			unbuffered := strings.Contains(tr.text, "proxy_request_buffering off") && !strings.Contains(tr.text, "proxy_http_version")
			return unbuffered && (drover["a server is held"] == "false" || drover["servers"] == "")
		},
	},
	{
		"half of a pool stays for a while", "The second faulty server leaves only once another has answered a request that it failed.",
		"server ", func(tr trial, peer, drover report) bool {
			o, ok := tr.play.(outage)
			return ok && o.Faults[1] != "" && drover["server 1"] >= peer["server 1"] && drover["server 2"] >= peer["server 2"]
		},
	},
	{
		"half of a pool stays", "A request that no other server has answered may be at fault itself, so it must not empty the pool.",
		"response, server", func(tr trial, _, drover report) bool {
			o, ok := tr.play.(outage)
			return ok &&
				o.Faults[1] != "" &&
				drover["response 200 hello"] == "many" &&
				(drover["server 1"] == "many") != (drover["server 2"] == "many")
		},
	},
}

// excuse returns the name of the known difference that covers an aspect, or "".
func excuse(tr trial, aspect string, peer, drover report) string {
	if _, ok := tr.play.(tour); ok && tr.program == "nginx" && !*itself {
		return excuseRequest(tr.text, aspect, peer[aspect], drover[aspect])
	}

	// Drover may keep more from a visitor than the peer, but not what Ann has come for.
	if _, ok := tr.play.(*portal); ok && drover[aspect] == "" && !strings.HasPrefix(aspect, "ann gets the") {
		return "the cache shares less"
	}

	for _, d := range known {
		covered := slices.ContainsFunc(strings.Split(d.aspects, ", "), func(start string) bool { return strings.HasPrefix(aspect, start) })
		if covered && !*itself && d.in(tr, peer, drover) {
			return d.name
		}
	}

	return ""
}

// excuseRequest is excuse for one request of a tour through nginx.
func excuseRequest(file, request, peer, drover string) string {
	switch has := strings.Contains; {
	case strings.ReplaceAll(drover, "%78", "x") == strings.ReplaceAll(peer, "%78", "x"):
		return "escapes stay" // nginx decodes a needless escape when it changes a path
	case scriptSource.MatchString(peer) && !scriptSource.MatchString(drover),
		has(file, "^~ /a/") && has(request, "POST one.example /a/x.php") && !has(drover, "9001 POST"):
		return "no script's source is sent"
	case has(file, " /index.php$uri;") && has(request, "x%3Fy") && strings.Count(drover, "x?y")+strings.Count(drover, "x%3Fy") > strings.Count(peer, "x%3Fy"):
		return "a path adds no query" // nginx reads the decoded question mark as the start of one
	case has(file, "error_page") && has(request, " POST ") && has(peer, "REQUEST_METHOD=GET") && has(drover, "REQUEST_METHOD=GET") && has(drover, "body=0"):
		return "an error page gets no body" // nginx sends the POST's body with its GET
	case has(file, "try_files $fastcgi_script_name") && peer == strings.Replace(drover, ".php/more", ".php", 1):
		return "open: DOCUMENT_URI after try_files" // Drover's still has the PATH_INFO
	case has(file, "try_files $uri/index.html") && has(peer+drover, "//index.html"):
		return "open: a name in try_files with two slashes"
	case has(file, "error_page") && has(file, "fastcgi_intercept_errors") && mapValue.ReplaceAllString(peer, "") == mapValue.ReplaceAllString(drover, ""):
		return "open: a map after a reroute" // nginx keeps its first value
	case guardedA.MatchString(file) && folderA.MatchString(request) && !refusal.MatchString(peer):
		return "a guard covers its folder without the slash"
	case has(file, `\.php$ {`) && has(request, ".php/more") && !refusal.MatchString(peer) && refusal.MatchString(drover):
		return "a guard on a script covers the paths below it"
	case has(file, " /missing.html;") && strings.HasPrefix(drover, "{404 ") && strings.HasPrefix(peer, "{40"):
		return "open: an error page that a script lacks" // nginx keeps the first status, and Drover gives 404
	case has(file, "error_page 401") && has(file, "auth_request /auth") && lostChallenge(peer, drover):
		return "open: an error page that another guard refuses" // nginx keeps the first guard's challenge
	}

	return ""
}

// lostChallenge reports whether two refusals differ only in that the peer asks for a password.
func lostChallenge(peer, drover string) bool {
	before, after, asks := strings.Cut(peer, `Basic realm="staff"`)
	return asks && refusal.MatchString(peer) && (drover == before+after || drover == before+"Bearer"+after)
}

var (
	scriptSource = regexp.MustCompile(`file [\w/]+\.php`)
	mapValue     = regexp.MustCompile(`KIND=\S+ `)
	guardedA     = regexp.MustCompile(` /a/ \{[^}]*auth_`)
	folderA      = regexp.MustCompile(` /a[ ?]`)
	refusal      = regexp.MustCompile(`^\{40[13] `)
)
