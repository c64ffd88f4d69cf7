package forward

import (
	"net/http"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

// spelled returns the name of a request's header for an HTTP/1.1 server. net/http has lost the client's spelling. Some
// names get that of their standard back, because small servers compare it exactly.
func (x *exchange) spelled(name string) string {
	for i := range x.actions.RequestEdits {
		if edit := &x.actions.RequestEdits[i]; edit.Name == name {
			return edit.Spelling
		}
	}
	switch name {
	case "Sec-Websocket-Key":
		return "Sec-WebSocket-Key"
	case "Sec-Websocket-Version":
		return "Sec-WebSocket-Version"
	case "Sec-Websocket-Protocol":
		return "Sec-WebSocket-Protocol"
	case "Sec-Websocket-Extensions":
		return "Sec-WebSocket-Extensions"
	case "Soapaction":
		return "SOAPAction"
	case "Content-Md5":
		return "Content-MD5"
	}
	return name
}

// respell applies rename or renameBack to the headers that the rule or the server spells in its own way. All other code
// needs the canonical names.
func (x *exchange) respell(h http.Header, ofServer []http1.Spelling, apply func(h http.Header, canonical, spelled string)) {
	if x.Request.ProtoMajor != 1 || x.actions == nil {
		return
	}
	for i := range x.actions.ResponseEdits {
		if edit := &x.actions.ResponseEdits[i]; edit.Spelling != edit.Name {
			apply(h, edit.Name, edit.Spelling)
		}
	}
	for _, s := range ofServer {
		apply(h, s.Canonical, s.Sent)
	}
}

func rename(h http.Header, from, to string) {
	switch from {
	case "Content-Length", "Content-Type", "Content-Encoding", "Date", "Connection", "Upgrade", "Trailer", "Transfer-Encoding":
		return // net/http looks for these, and would add its own
	}
	if values, ok := h[from]; ok {
		delete(h, from)
		h[to] = values
	}
}

func renameBack(h http.Header, canonical, spelled string) { rename(h, spelled, canonical) }
