package convert

import (
	"fmt"
	"maps"
	"strings"
)

// The steps of an answer. Any other step is sent as it stands.
const (
	read   = "<read the body>"
	deaf   = "<pause without reading>"
	stall  = "<pause, unless the proxy closes>"
	reset  = "<reset>"
	hangUp = "<close>"
)

const (
	own     = "X-Server: 1\r\n" // tells a server's response from the proxy's
	ok200   = "HTTP/1.1 200 OK\r\n" + own
	hello   = "Content-Length: 5\r\n\r\nhello"
	ten     = "Content-Length: 10\r\n\r\nhello"
	chunked = "Transfer-Encoding: chunked\r\n\r\n"
)

func status(code int) []string {
	return []string{read, fmt.Sprint("HTTP/1.1 ", code, " Status\r\n", own, hello)}
}

// failures are the answers after which a proxy may try another server.
var failures = map[string][]string{
	"reset":       {read, reset},
	"close":       {read, hangUp},
	"half a head": {read, "HTTP/1.1 200 OK\r\nX-Ser", hangUp},
	"no HTTP":     {read, "HTTP/1.1 200 OK\r\nno header\x00\r\n\r\n", hangUp},
	"stall":       {read, stall, ok200 + hello},
	"404":         status(404), "500": status(500), "502": status(502), "503": status(503),
}

// oddities are the other answers.
var oddities = map[string][]string{
	"large":             {read, fmt.Sprint(ok200, "Content-Length: ", large, "\r\n\r\n"), content()},
	"chunks":            {read, ok200 + chunked + "5;a=b\r\nhello\r\n1\r\n!\r\n0\r\nX-Trailer: 1\r\n\r\n"},
	"until the close":   {read, ok200 + "\r\nhello", hangUp},
	"HTTP/1.0":          {read, "HTTP/1.0 200 OK\r\n" + own + hello, hangUp},
	"no reason":         {read, "HTTP/1.1 200\r\n" + own + hello},
	"bare line feeds":   {read, strings.ReplaceAll(ok200+"Content-Length: 0\r\n\r\n", "\r", "")},
	"204 with a length": {read, "HTTP/1.1 204 No Content\r\n" + own + "Content-Length: 0\r\n\r\n"},
	"304 with a length": {read, "HTTP/1.1 304 Not Modified\r\n" + own + "Content-Length: 5\r\n\r\n"},
	"unknown status":    status(599),
	"too long":          {read, ok200 + hello + "more", hangUp},
	"two lengths":       {read, ok200 + "Content-Length: 4\r\n" + hello, hangUp},
	"early":             {"HTTP/1.1 413 Too Large\r\nConnection: close\r\n" + own + hello, read, hangUp},
	"deaf":              {deaf, read, ok200 + hello},
	"cut length":        {read, ok200 + ten, hangUp},
	"cut chunks":        {read, ok200 + chunked + "5\r\nhello\r\n", hangUp},
	"cut large":         {read, fmt.Sprint(ok200, "Content-Length: ", large+1, "\r\n\r\n"), content(), reset},
	"bad chunk":         {read, ok200 + chunked + "5\r\nhello\r\n", stall, "zz\r\n", hangUp},
	"stall in the body": {read, ok200 + ten, stall, "world"},
}

var answers = func() map[string][]string {
	all := map[string][]string{
		"":        {read, ok200 + hello},
		"upgrade": {"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: chat\r\n" + own + "\r\n", stall, "hello\n", hangUp},
	}

	maps.Copy(all, failures)
	maps.Copy(all, oddities)
	return all
}()
