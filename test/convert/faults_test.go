package convert

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

func TestFaults(t *testing.T) { runTrials(t, randomTrials(1, 1, true)) }

func TestSlowFaults(t *testing.T) {
	tier.Slow(t)
	runTrials(t, randomTrials(chosenSeed(), *seeds, false))
}

// randomTrials returns some trials for each seed and peer. If they must be quick, nobody stalls in them.
func randomTrials(first, count uint64, quick bool) map[string]trial {
	trials := map[string]trial{}
	for seed := first; seed < first+count; seed++ {
		for program, file := range map[string]func(*rand.Rand, play) string{"nginx": nginxFor, "haproxy": haproxyFor} {
			r := rand.New(rand.NewPCG(seed, 2))
			plays := map[string]play{
				"failure": randomFailure(r), "oddity": randomOddity(r), "client": randomClient(r), "outage": randomOutage(r),
				"series": series{pick(r, "GET", "DELETE"), r.IntN(3) == 0, r.IntN(3) == 0},
				"other":  pick[play](r, tunnel{}, recovery{pick(r, "reset", "close", "503")}),
			}

			if program == "haproxy" {
				plays["checkup"] = checkup{[]string{pick(r, "404", "500", "reset", "stall", "chunks"), pick(r, "", "", "503"), pick(r, "", "", "close")}}
			}

			for _, kind := range slices.Sorted(maps.Keys(plays)) {
				if !quick || kind == "failure" || kind == "oddity" || kind == "outage" {
					trials[fmt.Sprint(program, "/", seed, "/", kind)] = trial{program, file(r, plays[kind]), plays[kind]}
				}
			}
		}
	}

	return trials
}

func pickKey[T any](r *rand.Rand, m map[string]T) string {
	return pick(r, slices.Sorted(maps.Keys(m))...)
}

func randomUpload(r *rand.Rand) exchange {
	return exchange{Method: pick(r, "POST", "POST", "PUT"), Size: pick(r, 100, 200_000, large), Chunked: r.IntN(3) == 0, Expect: r.IntN(4) == 0}
}

func randomExchange(r *rand.Rand) exchange {
	return pick(r, exchange{Method: "GET"}, exchange{Method: "GET"}, exchange{Method: pick(r, "HEAD", "DELETE", "POST")}, randomUpload(r))
}

func randomFailure(r *rand.Rand) exchange {
	e := randomExchange(r)
	for range pick(r, 1, 1, 2, 3) {
		e.Answers = append(e.Answers, pickKey(r, failures))
	}
	return e
}

func randomOddity(r *rand.Rand) exchange {
	e := randomExchange(r)
	e.Answers = []string{pickKey(r, oddities)}
	if e.Method == "HEAD" { // most oddities are in the body
		e.Method = "GET"
	}
	return e
}

func randomClient(r *rand.Rand) exchange {
	e := randomUpload(r)
	switch r.IntN(6) {
	case 0:
		return exchange{Method: "GET", Client: impatient, Answers: []string{"stall"}}
	case 1, 2:
		return exchange{Method: "GET", Client: slowReader, Answers: []string{"large"}}
	default:
		e.Client = pick(r, slowSender, slowSender, quitter)
		return e
	}
}

func randomOutage(r *rand.Rand) outage {
	fault := pick(r, "refusing", "unreachable", pickKey(r, failures), pickKey(r, failures), pickKey(r, failures))
	return outage{pick(r, "GET", "GET", "POST"), []string{fault, pick(r, "", "", fault), ""}}
}

// timeouts returns some of the directives, each with a brief or a long time. The first is for
// connecting, and the second for a server's answer: an outage would last too long without them.
func timeouts(r *rand.Rand, p play, format string, names ...string) (text string) {
	o, isOutage := p.(outage)
	for i, name := range names {
		if isOutage && (i == 0 && o.Faults[0] == "unreachable" || i == 1 && o.Faults[0] == "stall") {
			text += fmt.Sprintf(format+"\n", name, brief)
		} else {
			text += some(r, 3, fmt.Sprintf(format, name, pick(r, brief.String(), brief.String(), "1h")))
		}
	}

	return text
}

func serverLines(p play, format, options string) (text string) {
	for i := 1; i <= 3; i++ {
		text += fmt.Sprintf(format+"\n", i, options)
		if _, ok := p.(series); ok {
			break
		}
	}

	return text
}

func oneLine(text string) string {
	return strings.TrimRight(" "+strings.ReplaceAll(text, "\n", " "), " ")
}

func nginxFor(r *rand.Rand, p play) string {
	options := oneLine(some(r, 2, fmt.Sprint("max_fails=", r.IntN(4)))) + " fail_timeout=1h"
	upstream := ""

	location := timeouts(r, p, "%s %s;", "proxy_connect_timeout", "proxy_read_timeout", "proxy_send_timeout", "client_body_timeout", "send_timeout") +
		some(r, 3, "proxy_buffering "+pick(r, "on;", "off;"), "proxy_request_buffering "+pick(r, "on;", "off;", "off;"),
			fmt.Sprint("proxy_next_upstream_tries ", r.IntN(4), ";"), "proxy_next_upstream "+pick(r,
				"off;", "error;", "timeout;", "error timeout invalid_header;", "error timeout http_500 http_503;", "error http_502 http_404;"))

	version := pick(r, "", "proxy_http_version 1.1;\n", "proxy_http_version 1.1;\nproxy_set_header Connection \"\";\n")
	switch p.(type) {
	case recovery:
		options = " fail_timeout=" + pick(r, "1s", "1h")
	case series:
		upstream = pick(r, "", "keepalive 4;\n", "keepalive 4;\n") + some(r, 3, "keepalive_requests 3;", "keepalive_timeout "+pick(r, brief.String(), "1h")+";")
		location += some(r, 4, "keepalive_timeout "+pick(r, "0", brief.String(), "1h")+";")
	case tunnel:
		version = "proxy_http_version 1.1;\nproxy_set_header Connection upgrade;\nproxy_set_header Upgrade $http_upgrade;\n"
	}

	return nginxWith(serverLines(p, "server 127.0.0.1:900%d%s;", options)+upstream, location+version)
}

func nginxWith(upstream, server string) string {
	return fmt.Sprintf("upstream app {\n%s}\nserver {\nlisten %s;\nclient_max_body_size 0;\n%slocation / { proxy_pass http://app; }\n}\n",
		upstream, front, server)
}

func haproxyFor(r *rand.Rand, p play) string {
	options := ""
	lines := timeouts(r, p, "timeout %s %s", "connect", "server", "client", "tunnel") + some(r, 3,
		fmt.Sprint("retries ", r.IntN(4)), pick(r, "option redispatch", "option redispatch 1"), "option http-buffer-request", "option abortonclose",
		"retry-on "+pick(r, "none", "conn-failure", "conn-failure empty-response", "conn-failure response-timeout 503", "all-retryable-errors"))
	switch p.(type) {
	case checkup:
		options = fmt.Sprint(" check inter ", brief, " fall ", 1+r.IntN(2), pick(r, "", "", " rise 1"))
		lines += pick(r, "option httpchk GET /health\n", "option httpchk /health\n", "option httpchk\nhttp-check send meth GET uri /health\n") +
			some(r, 2, "http-check expect "+pick(r, "status 200", "status 200-404", "string hello!"))
	case series:
		lines += some(r, 3, "http-reuse "+pick(r, "never", "safe", "always"), "option "+pick(r, "http-server-close", "httpclose", "http-keep-alive"),
			"timeout http-keep-alive "+pick(r, brief.String(), "1h"))
	}

	return haproxyWith(lines + serverLines(p, "server s%d 127.0.0.1:900%[1]d%s", options))
}

func haproxyWith(lines string) string { return "listen web\nmode http\nbind " + front + "\n" + lines }
