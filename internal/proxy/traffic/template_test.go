package traffic

import (
	"crypto/tls"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

func fullRecord() *forward.Record {
	r := record()
	r.Request.Header.Set("User-Agent", "a\"\n中")
	r.Request.TLS = &tls.ConnectionState{Version: tls.VersionTLS13, CipherSuite: tls.TLS_AES_128_GCM_SHA256}
	r.Client = netip.MustParseAddrPort("198.51.100.7:4000")
	r.Route = &route.Request{Host: r.Request.Host, Path: "/cart", Query: "item=7", Header: r.Request.Header, Local: netip.MustParseAddrPort("192.0.2.1:443")}
	r.Route.ResponseHeader = &message.Header{{Name: "Vary", Value: `a, "b`}}
	r.User = "ann"
	r.ServerStatus = 404
	r.Retries = 2
	r.BytesIn = 3
	r.Err = errors.New("cut")
	r.Connect = r.FirstByte / 4

	return r
}

func TestTemplates(t *testing.T) {
	bare := &forward.Record{Request: record().Request, Route: &route.Request{Path: "/index.php", OriginalURI: "/cart"}}
	for _, c := range []struct {
		name   string
		record *forward.Record
		json   bool
		format model.Template
		want   string
	}{
		{"times", fullRecord(), false, "{time_local} {time_iso} {time_unix}", "04/Mar/2026:05:06:07 +0800 2026-03-04T05:06:07+08:00 1772571967.009"},
		{"seconds", fullRecord(), false, "{total_s} {connect_s} {first_byte_s} {server_s}", "0.009 0.002 0.008 0.007"},
		{"milliseconds", fullRecord(), false, "{total_ms} {connect_ms} {first_byte_ms} {server_ms}", "9 2 8 7"},
		{"numbers", fullRecord(), false, "{status} {server_status} {bytes_in} {bytes_out} {retries}", "200 404 3 1000 2"},
		{"addresses", fullRecord(), false, "{client_ip} {client_port} {local_ip} {local_port} {server}", "198.51.100.7 4000 192.0.2.1 443 192.0.2.11:80"},
		{"request", fullRecord(), false, "{request_line} {uri} {original_uri} {query_suffix}", "GET /cart?item=7 HTTP/1.1 /cart?item=7 /cart?item=7 ?item=7"},
		{"texts", fullRecord(), false, "{site} {host} {pool} {user} {error} {tls_protocol} {tls_cipher}", "shop.example shop.example web ann cut TLSv1.3 TLS_AES_128_GCM_SHA256"},
		{"escapes", fullRecord(), false, `"{header.user-agent}" {response.vary}`, `"a\x22\x0A\xE4\xB8\xAD" a, \x22b`},
		{"JSON", fullRecord(), true, `{{"a":"{header.User-Agent}","b":"{cookie.b}"}`, `{"a":"a\u0022\u000A中","b":""}`},
		{"rerouted", bare, false, "{uri} {original_uri}", "/index.php /cart"},
		{
			"empty", bare, false,
			"{site}{pool}{server}{server_status}{server_s}{connect_s}{first_byte_ms}{user}{error}{tls_protocol}{tls_cipher}{response.A}{query_suffix}{map.a}",
			strings.Repeat("-", 14),
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "access.log")
			file := must.Get(Open(model.AccessLog{Path: path, JSON: c.json, Format: c.format}))
			var l Log
			l.Set(file)
			l.Observe(c.record)
			l.Set(nil)
			expect(t, "line", string(must.Get(os.ReadFile(path))), c.want+"\n")

			space := make([]byte, 0, 1024)
			expect(t, "allocations", testing.AllocsPerRun(10, func() { file.format.appendLine(space, c.record) }), 0.0)
		})
	}
}

func TestDefaultFormatsNameTheUser(t *testing.T) {
	r := fullRecord()
	r.User = `a"n`
	expect(t, "combined", strings.HasPrefix(string(appendCombined(nil, r)), `198.51.100.7 - a\x22n [`), true)
	expect(t, "JSON", strings.Contains(string(appendJSON(nil, r)), `,"user":"a\u0022n",`), true)
}
