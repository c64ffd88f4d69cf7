package forward

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/engine"
)

// namesIn returns the sorted names in a head, without those that the proxy adds to each request.
func namesIn(head string) string {
	var names []string
	for _, line := range strings.Split(head, "|")[1:] {
		name, _, ok := strings.Cut(line, ":")
		if ok && name != "Host" && !strings.HasPrefix(name, "X-Forwarded-") {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return strings.Join(names, " ")
}

// namesAtServer returns the names that a server gets for a request with these headers.
func (r *rig) namesAtServer(headers ...string) string {
	r.addRawServer(func(w *wire) { w.send("HTTP/1.1 200 OK||" + namesIn(w.head())) })
	return r.get("/", headers...).body
}

func TestSpelling(t *testing.T) {
	for _, row := range []struct{ name, request, response, want string }{
		{
			"a response", get, "HTTP/1.1 200 OK|ETag: 1|x-a: 1|x-a: 2|x-gone: 1|content-length: 0|content-type: a/b|date: today||",
			"Content-Length Content-Type Date ETag X-XSS x-a x-a",
		},
		{"an upgrade", upgrade, "HTTP/1.1 101 x|connection: upgrade|upgrade: websocket|Sec-WebSocket-Accept: a||", "Connection Sec-WebSocket-Accept Upgrade X-XSS"},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.site.Default.ResponseHeaders = []model.HeaderEdit{{Op: model.Remove, Name: "X-Gone"}, {Op: model.Set, Name: "X-XSS", Value: "0"}}
			r.answerWith(row.response)
			w := r.connect()
			w.send(row.request)
			r.check("names", namesIn(w.head()), row.want)
		})
	}

	inMemory(t, "a request", func(r *rig) {
		r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Set, Name: "X-Real-IP", Value: "1"}}
		const names = "Content-MD5 SOAPAction Sec-WebSocket-Extensions Sec-WebSocket-Key Sec-WebSocket-Protocol Sec-WebSocket-Version"
		r.check("names", r.namesAtServer(strings.ReplaceAll(names, " ", ": 1|")+": 1"), names+" X-Real-IP")
	})
}

func TestHeadersKeepTheirOrderAndCase(t *testing.T) {
	if engine.IsStandard() {
		return // net/http has them in maps
	}

	const fields = "|zeta: 1|ALPHA: 2|Zeta: 3|"
	inMemory(t, "both ways", func(r *rig) {
		r.addRawServer(func(w *wire) {
			r.check("the request has them", strings.Contains(w.head(), fields), true)
			w.send("HTTP/1.1 204 No Content" + fields + "|")
		})

		w := r.connect()
		w.send("GET / HTTP/1.1|Host: a" + fields + "|")
		r.check("the response has them", strings.Contains(w.head(), fields), true)
	})
}

func TestAllHeaders(t *testing.T) {
	for on, want := range map[bool]string{false: "", true: "a.b api_key"} {
		inMemory(t, want, func(r *rig) {
			r.config.TrustedProxies = networks("203.0.113.0/24")
			r.site.Default.Transfer.AllHeaders = &on
			r.site.Default.RequestHeaders = []model.HeaderEdit{{Op: model.Remove, Name: "Remote-User"}, {Op: model.Remove, Name: "Own_Name"}}
			r.check("names", strings.ToLower(r.namesAtServer("api_key: 1", "a.b: 1", "X_Forwarded_Ssl: 1", "x.real_ip: 1", "remote_user: 1", "own.name: 1", "Content_Length: 1")), want)
		})
	}
}
