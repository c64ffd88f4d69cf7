package forward

import (
	"net/http"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

// spelled returns the name of a request's header for an HTTP/1.1 server. net/http has lost the client's spelling. These
// names get that of their standard back, because small servers compare it exactly.
func spelled(name string) string {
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

// respell gives a response's headers the names that the server has sent. unspell undoes that.
func respell(h http.Header, spellings []http1.Spelling) {
	for _, s := range spellings {
		switch s.Canonical {
		case "Content-Length", "Content-Type", "Content-Encoding", "Date", "Connection", "Upgrade", "Trailer", "Transfer-Encoding":
			// net/http looks for these, and would add its own.
		default:
			rename(h, s.Canonical, s.Sent)
		}
	}
}

func unspell(h http.Header, spellings []http1.Spelling) {
	for _, s := range spellings {
		rename(h, s.Sent, s.Canonical)
	}
}

func rename(h http.Header, from, to string) {
	if values, ok := h[from]; ok {
		delete(h, from)
		h[to] = values
	}
}
