package traffic

import (
	"crypto/tls"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// A format is the compiled template of an access log.
type format struct {
	parts []route.Template
	json  bool // values are escaped for JSON strings, and an empty one stays empty
}

func (f *format) appendLine(b []byte, r *forward.Record) []byte {
	for _, part := range f.parts {
		variable, text := part.Variable()
		if variable == "" {
			b = append(b, text...)
			continue
		}

		before := len(b)
		b = f.appendVariable(b, r, part)
		if len(b) == before && !f.json {
			b = append(b, '-')
		}
	}

	return append(b, '\n')
}

// appendVariable appends a variable's value to b. It expands some of the request's variables itself,
// because Expand would allocate.
func (f *format) appendVariable(b []byte, r *forward.Record, part route.Template) []byte {
	variable, _ := part.Variable()
	if longer, ok := appendNumber(b, r, variable); ok {
		return longer
	}

	switch variable {
	case "request_line":
		return f.escape(append(f.escape(append(f.escape(b, r.Request.Method), ' '), r.Request.Target), ' '), r.Request.Proto)
	case "uri", "original_uri":
		if r.Route.OriginalURI == "" && strings.HasPrefix(r.Request.Target, "/") {
			return f.escape(b, r.Request.Target)
		}
	case "query_suffix":
		if r.Route.Query != "" {
			return f.escape(append(b, '?'), r.Route.Query)
		}
	}

	return f.escape(b, textOf(r, part))
}

func (f *format) escape(b []byte, text string) []byte {
	switch {
	case text == "":
		return b
	case f.json:
		return appendInString(b, text)
	}

	return appendEscaped(b, text)
}

func textOf(r *forward.Record, part route.Template) string {
	switch variable, _ := part.Variable(); {
	case variable == "time_local":
		return stampOf(r.Start.Add(r.Total)).combined
	case variable == "time_iso":
		return stampOf(r.Start.Add(r.Total)).iso
	case variable == "site" && r.Site != nil:
		return siteName(r.Site)
	case variable == "pool":
		return r.Pool
	case variable == "server":
		return r.ServerName
	case variable == "user" && r.User != "":
		return r.User
	case variable == "error" && r.Err != nil:
		return r.Err.Error()
	case variable == "tls_protocol" && r.Request.TLS != nil:
		return tlsNames()[r.Request.TLS.Version]
	case variable == "tls_cipher" && r.Request.TLS != nil:
		return tlsNames()[r.Request.TLS.CipherSuite]
	}

	return part.Expand(r.Route) // empty for the log's own variables
}

// tlsNames has the versions as nginx spells them, and IANA's names of the cipher suites. Their numbers don't overlap.
var tlsNames = sync.OnceValue(func() map[uint16]string {
	names := map[uint16]string{tls.VersionTLS12: "TLSv1.2", tls.VersionTLS13: "TLSv1.3"}
	for _, suite := range tls.CipherSuites() {
		names[suite.ID] = suite.Name
	}
	return names
})

// appendNumber appends a variable that needs no escaping. It reports false for any other.
func appendNumber(b []byte, r *forward.Record, variable string) ([]byte, bool) {
	var n int64
	switch variable {
	case "client_ip":
		return appendAddr(b, r.Client.Addr()), true
	case "local_ip":
		return appendAddr(b, r.Route.Local.Addr()), true
	case "request_id":
		return r.AppendID(b), true
	case "time_unix":
		return appendThousandths(b, r.Start.Add(r.Total).UnixMilli()), true
	case "total_s", "total_ms":
		return appendDuration(b, variable, r.Total, true), true
	case "connect_s", "connect_ms":
		return appendDuration(b, variable, r.Connect, r.Connect > 0), true
	case "first_byte_s", "first_byte_ms":
		return appendDuration(b, variable, r.FirstByte, r.FirstByte > 0), true
	case "server_s", "server_ms":
		return appendDuration(b, variable, r.Total-r.Connect, r.ServerName != ""), true
	case "server_status":
		n = int64(r.ServerStatus)
		if n == 0 {
			return b, true
		}
	case "status":
		n = int64(r.Status)
	case "bytes_in":
		n = r.BytesIn
	case "bytes_out":
		n = r.BytesOut
	case "retries":
		n = int64(r.Retries)
	case "client_port":
		n = int64(r.Client.Port())
	case "local_port":
		n = int64(r.Route.Local.Port())
	default:
		return b, false
	}

	return strconv.AppendInt(b, n, 10), true
}

// appendDuration appends d in the unit that the variable's name ends in.
func appendDuration(b []byte, variable string, d time.Duration, known bool) []byte {
	switch {
	case !known:
		return b
	case strings.HasSuffix(variable, "_ms"):
		return strconv.AppendInt(b, d.Milliseconds(), 10)
	}

	return appendThousandths(b, d.Milliseconds())
}
