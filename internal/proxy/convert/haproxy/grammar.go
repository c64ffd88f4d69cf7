package haproxy

import (
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

var placeholders = map[string]string{
	"<number>": `\d+`,
	"<name>":   `[\w.:-]+`,
	"<count>":  `\d[^\x00]*`, "<time>": `\d+((us|[smhd])[^\x00]*)?`, // HAProxy ignores the rest of the word
	"<facility>": `kern|user|mail|daemon|auth2?|syslog|lpr|news|uucp|cron2?|ftp|ntp|audit|alert|local[0-7]`,
	"<level>":    `emerg|alert|crit|err|warning|notice|info|debug`,
}

const (
	inProxies    = "frontend backend listen"
	alsoDefaults = "defaults " + inProxies
	ifOrUnless   = "[if|unless [<condition>]...]"
	anything     = "[<word>]..."
)

// grammar has the keywords that the import translates, ignores or takes for harmless, as HAProxy 2.6 reads them, and
// the keywords that it translates for older versions. It maps the kinds of sections to usages, and each usage to its
// keywords. A + stands for the blank in a keyword.
var grammar = map[string]map[string]string{
	"global": {
		"": `daemon debug quiet nosplice noepoll nopoll busy-polling insecure-setuid-wanted insecure-fork-wanted set-dumpable strict-limits expose-experimental-directives
			zero-warning tune.ssl.force-private-cache tune.disable-fast-forward tune.disable-zero-copy-forwarding`,
		"<value>": `chroot user group pidfile node localpeer crt-base ca-base server-state-base server-state-file ssl-dh-param-file tune.
			uid gid nbproc ulimit-n spread-checks maxpipes maxsslconn fd-hard-limit mworker-max-reloads`,
		"<number>":        "nbthread thread-groups",
		"<count>":         "stats+maxconn",
		"<time>":          "hard-stop-after stats+timeout",
		"[<value>]":       "master-worker log-send-hostname",
		"<word>...":       "cpu-map stats+socket stats+bind-process unsetenv ssl-default-",
		"<key> [<value>]": "setenv presetenv",
		"none|required":   "ssl-server-verify",
		anything:          "resetenv",
	},
	"global " + inProxies: {"<word>...": "description"},
	"global " + alsoDefaults: {
		"<value>":            "maxconn log-tag",
		"[<what> [<value>]]": "external-check",

		"global | <target> [len|format|sample|profile <value>]... <facility> [<level> [<level>]]": "log",
	},
	alsoDefaults: {
		"": `enabled disabled no+log option+httpslog option+dontlognull option+dontlog-normal option+logasap option+log-health-checks
			option+log-separate-errors option+http-server-close option+httpclose option+forceclose option+http-keep-alive
			option+http-pretend-keepalive option+tcpka option+clitcpka option+srvtcpka option+splice-auto option+splice-request
			option+splice-response option+tcp-smart-accept option+tcp-smart-connect option+abortonclose option+contstats option+nolinger
			option+http-buffer-request option+http-use-htx option+http-no-delay option+prefer-last-server option+socket-stats
			option+allbackups option+persist option+tcp-check option+ssl-hello-chk option+redis-check option+ldap-check
			option+independent-streams option+http-ignore-probes option+accept-invalid-http-request option+accept-invalid-http-response`,
		"<value>": `timeout+connect timeout+client timeout+server timeout+queue timeout+check timeout+http-request timeout+http-keep-alive
			contimeout clitimeout srvtimeout retries fullconn backlog default_backend monitor-uri log-format log-format-sd error-log-format
			dynamic-cookie-key unique-id-format unique-id-header clitcpka-cnt clitcpka-idle clitcpka-intvl srvtcpka-cnt srvtcpka-idle srvtcpka-intvl`,
		"<time>": "timeout+tunnel timeout+client-fin timeout+server-fin timeout+tarpit",
		"<word>...": `cookie errorfiles http-error retry-on http-check tcp-check compression+type compression+minsize-req
			compression+minsize-res stats+uri stats+auth stats+realm stats+scope stats+refresh stats+admin stats+http-request
			http-request http-response http-after-response tcp-request`,
		anything: `balance default-server option+httpchk compression+offload stats+enable stats+hide-version stats+show-desc
			stats+show-legends stats+show-modules stats+show-node`,
		"[user <value> [post-41|pre-41]]": "option+mysql-check",
		"user <value>":                    "option+pgsql-check",
		"[<hello> <domain>]":              "option+smtpchk",
		"[clf]":                           "option+httplog option+tcplog",
		"[<interval>]":                    "option+redispatch",
		"http|tcp|health|log|spop":        "mode",
		"never|safe|aggressive|always":    "http-reuse",
		"global|local|none":               "load-server-state-from-file",
		"<number> <file>":                 "errorfile errorloc errorloc302 errorloc303",
		"<name> <fetch> [<pattern>]...":   "acl",
		ifOrUnless:                        "http-request+allow http-request+reject http-request+disable-l7-retry",
		"<level>|silent " + ifOrUnless:    "http-request+set-log-level http-response+set-log-level",
		"<path> " + ifOrUnless:            "http-request+set-path http-request+set-pathq http-request+set-uri http-request+set-query",
		"<regexp> <path> " + ifOrUnless:   "http-request+replace-path http-request+replace-pathq http-request+replace-uri",

		"all|odd|even|<number>|<number>-|<number>-<number>...": "bind-process",
		"identity|gzip|deflate|raw-deflate...":                 "compression+algo",

		"<fetch> len <count> " + ifOrUnless + " | <fetch> id <number> " + ifOrUnless: "http-request+capture",

		"map-based|consistent [sdbm|djb2|wt6|crc32|none] [avalanche]": "hash-type",
		"[if-none] [except|header <value> [if-none]]...":              "option+forwardfor option+originalto",
	},
	inProxies: {
		"<count>":                 "id",
		"<word>...":               "redirect filter stick monitor reqadd reqrep reqirep reqdel reqidel rspadd rspdel rspidel",
		"":                        "filter+compression",
		"<name>":                  "filter+cache filter+fcgi-app use-fcgi-app",
		ifOrUnless:                "block",
		"<backend> " + ifOrUnless: "use_backend",
		"<address> [<option>]...": "bind",

		"[nopurge] [type|size|len|expire|peers|store|srvkey|write-to <value> [nopurge]]...": "stick-table",
		"cookie <cookie> len <count> | request|response header <header> len <count>":        "capture",
		"capture request|response len <number>":                                             "declare",
	},
	"backend listen": {
		"<name> <address> [<option>]...":         "server",
		"<name> <count> <address> [<option>]...": "server-template",
	},
}

// otherSections has the keywords of the sections that count only where a proxy uses them.
var otherSections = map[string]string{
	"resolvers":   "nameserver parse-resolv-conf hold resolve_retries timeout accepted_payload_size",
	"userlist":    "user group",
	"peers":       "bind default-bind default-server server peer table log disabled enabled shards",
	"cache":       "total-max-size max-object-size max-age process-vary max-secondary-entries",
	"mailers":     "mailer timeout",
	"program":     "command user group option no",
	"http-errors": "errorfile",
	"ring":        "backing-file description format maxlen server size timeout",
	"log-forward": "backlog bind dgram-bind log maxconn timeout option",
	"fcgi-app":    "acl docroot index log-stderr option no pass-header path-info set-param",
	"crt-store":   "crt-base key-base load",
	"traces":      "trace",
	"acme":        "account-key bits challenge contact curves directory keytype map",
}

// A form is what HAProxy demands of a keyword.
type form struct {
	sections string
	usage    convert.Usage
}

var forms = sync.OnceValue(func() map[string]*form {
	all := map[string]*form{}
	for sections, usages := range grammar {
		for usage, keywords := range usages {
			f := &form{sections, convert.NewUsage(usage, placeholders)}
			for keyword := range strings.FieldsSeq(keywords) {
				all[strings.ReplaceAll(keyword, "+", " ")] = f
			}
		}
	}

	return all
})

// formOf returns the form of a line's keyword, or nil, and the arguments.
func formOf(words []string) (*form, []string) {
	if at(words, 0) == "no" && at(words, 1) == "option" {
		words = words[1:]
	}

	if f := forms()[words[0]+" "+at(words, 1)]; f != nil {
		return f, words[2:]
	}

	for _, family := range []string{"tune.", "ssl-default-"} {
		if strings.HasPrefix(words[0], family) && forms()[words[0]] == nil {
			return forms()[family], words[1:]
		}
	}

	if strings.Contains(words[0], " ") {
		return nil, nil
	}

	return forms()[words[0]], words[1:]
}
