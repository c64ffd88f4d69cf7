package haproxy

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
)

// The reasons that several lines share.
const (
	ownLog   = "logs are set by access_log in Drover's proxy block"
	ownTLS   = "Drover uses TLS 1.2 and 1.3 with Go's ciphers and sessions"
	ownStats = "drover proxy status and the console replace the statistics page"
	ownState = "Drover starts with no saved state of the servers"
	onlyHTTP = "HAProxy ignores it in mode tcp"
)

// A group has keywords that get one outcome, whatever their arguments. A + stands for the blank in a keyword.
type group struct{ keywords, reason string }

// invisible has the keywords whose loss neither clients nor servers can see.
var invisible = []group{
	{`chroot user group uid gid daemon pidfile master-worker nbproc nbthread cpu-map ulimit-n debug quiet node description id enabled
		spread-checks hard-stop-after server-state-* maxpipes nosplice noepoll nopoll busy-polling insecure-fork-wanted set-dumpable
		mworker-max-reloads strict-limits localpeer thread-groups expose-experimental-directives zero-warning bind-process fd-hard-limit
		insecure-setuid-wanted stats+socket stats+timeout stats+maxconn stats+bind-process option+contstats option+socket-stats`, "a setting of HAProxy's own process"},
	{`log log-tag log-send-hostname log-format-sd error-log-format capture declare http-request+capture http-request+set-log-level
		http-response+set-log-level option+httplog option+httpslog option+tcplog option+dontlog* option+log* option+http-ignore-probes`, ownLog},
	{"backlog option+splice-* option+tcp-smart-* option+http-use-htx filter+compression filter+cache filter+fcgi-app", "it changes only how HAProxy moves the bytes"},
	{"stick-table fullconn timeout+tarpit unique-id-format dynamic-cookie-key hash-type", "it counts only where another line uses it"},
}

// different has the keywords that have no translation, with the small difference that this makes.
var different = []group{
	{"ssl-default-* ssl-dh-param-file tune.ssl.*", ownTLS},
	{"tune.bufsize tune.maxrewrite tune.http.maxhdr", "Drover takes headers up to max_header, however many"},
	{"tune.*", "Drover has its own sizes for buffers and HTTP/2"},
	{"maxsslconn", "Drover has one limit for all sites: max_connections"},
	{"load-server-state-from-file", ownState},
	{"timeout+client-fin timeout+server-fin", "a half-closed connection has the same timeouts as others"},
	{"option+tcpka option+clitcpka option+srvtcpka clitcpka-* srvtcpka-*", "Drover sends keep-alive probes at its own pace"},
	{"option+nolinger", "Drover ends connections without a reset"},
	{"option+abortonclose", "Drover always drops a request whose client has left"},
	{"option+http-no-delay", "Drover always sends what it has"},
	{"option+independent-streams", "traffic in either direction keeps a connection alive"},
	{"option+http-pretend-keepalive", "Drover tells a server when it will close the connection"},
	{"option+prefer-last-server", "Drover balances each request of a connection"},
	{"compression+type compression+minsize-*", "Drover compresses all text from 256 bytes"},
	{"http-request+disable-l7-retry", "Drover repeats only GET and HEAD"},
}

// httpWords are the keywords that have no effect in mode tcp.
const httpWords = `http-request http-response http-after-response redirect block req* rsp* stats cookie compression errorfile* errorloc* http-error
	monitor-uri monitor http-reuse retry-on unique-id-* timeout+http-* option+forwardfor option+originalto option+http-* option+httpclose
	option+forceclose option+checkcache option+prefer-last-server option+accept-invalid-http-*`

// is reports whether a list has the line's keyword, which may follow a no.
func (l *line) is(keywords string) bool {
	words := l.words
	if words[0] == "no" {
		words = words[1:]
	}
	return has(keywords, at(words, 0)) || has(keywords, at(words, 0)+"+"+at(words, 1))
}

// needsNoTranslation reports whether the table invisible or different lists the line. If so, it sets
// the line's outcome.
func (l *line) needsNoTranslation() bool {
	ofLine := func(g group) bool { return !l.unknown && l.is(g.keywords) }
	if i := slices.IndexFunc(invisible, ofLine); i >= 0 {
		l.Ignore(invisible[i].reason)
	} else if i := slices.IndexFunc(different, ofLine); i >= 0 {
		l.Note(different[i].reason)
	} else {
		return false
	}

	return true
}

// Ignored returns the keywords that the import ignores wherever they stand, and as "server OPTION" the options that it
// drops without a remark. Package test/convert proves each of them harmless.
func Ignored() (keywords []string) {
	for keyword := range forms() {
		l := &line{Line: &convert.Line{}, words: strings.Fields(keyword)}
		l.needsNoTranslation()
		if l.Outcome == convert.Ignored {
			keywords = append(keywords, keyword)
		}
	}

	for option := range strings.FieldsSeq(invisibleFlags + " " + invisibleOptions) {
		keywords = append(keywords, "server "+option)
	}

	slices.Sort(keywords)
	return keywords
}
