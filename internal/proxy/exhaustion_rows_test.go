package proxy

import (
	"fmt"
	"strings"

	h2 "golang.org/x/net/http2"
)

const (
	calm  = "GOAWAY ENHANCE_YOUR_CALM"
	flood = 100_000 // frames

	headOnly  = h2.FlagHeadersEndHeaders
	wholeHead = h2.FlagHeadersEndHeaders | h2.FlagHeadersEndStream

	chunkedPost = "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
	// bigCookie enters 3,967 bytes into HPACK's table. From then on, the byte 0xbe stands for them.
	bigCookie = "\x60\x7f\x80\x1e"
)

// repeat returns a client that takes the first steps once, and the last one n times.
func repeat(n int, steps ...func(*flooder)) func(*flooder) {
	return func(c *flooder) {
		for i := range len(steps) - 1 + n {
			steps[min(i, len(steps)-1)](c)
		}
	}
}

func all(steps ...func(*flooder)) func(*flooder) { return repeat(1, steps...) }
func sendText(s string) func(*flooder)           { return func(c *flooder) { c.text(s) } }

func sendHead(flags h2.Flags, method, path, more string) func(*flooder) {
	return func(c *flooder) { c.open(flags, method, path, more) }
}

// sendFrame sends on the latest stream, or before the first on the connection.
func sendFrame(kind h2.FrameType, flags h2.Flags, payload string) func(*flooder) {
	return func(c *flooder) { c.frame(kind, flags, c.id, payload) }
}

func setWindow(n uint32) func(*flooder) {
	return func(c *flooder) { _ = c.WriteSettings(h2.Setting{ID: h2.SettingInitialWindowSize, Val: n}) }
}

var (
	waiting    = sendHead(wholeHead, "GET", "/wait", "")
	endless    = sendHead(wholeHead, "GET", "/endless", "")
	upload     = sendHead(headOnly, "POST", "/", "")
	unfinished = sendHead(0, "GET", "/", "")
	wideOpen   = all(setWindow(1<<30), sendFrame(h2.FrameWindowUpdate, 0, "\x40\x00\x00\x00"))
	fillTable  = sendHead(wholeHead, "GET", "/visitor", bigCookie+strings.Repeat("x", 3967))
	manyFields = strings.Repeat(literal("a", "b"), 2000)
)

var exhaustions = []exhaustion{
	{name: "rapid reset, CVE-2023-44487", send: repeat(flood, all(waiting, sendFrame(h2.FrameRSTStream, 0, "\x00\x00\x00\x08"))), end: "GOAWAY NO_ERROR", requests: 2000, ownOnly: true},
	{name: "resets by a zero increment, CVE-2025-8671", send: repeat(flood, all(waiting, sendFrame(h2.FrameWindowUpdate, 0, "\x00\x00\x00\x00"))), end: "GOAWAY NO_ERROR", requests: 2000, ownOnly: true},
	{name: "resets by DATA after the end, CVE-2025-8671", send: repeat(flood, all(waiting, sendFrame(h2.FrameData, 0, "x"))), end: "GOAWAY NO_ERROR", requests: 2000, ownOnly: true},
	{name: "resets by bad requests, CVE-2019-9514", send: repeat(flood, sendHead(wholeHead, "GET", "", "")), end: "GOAWAY NO_ERROR"},
	{name: "too many streams", send: repeat(1000, waiting), end: "RST REFUSED_STREAM", requests: 250},

	{name: "PING, CVE-2019-9512", send: repeat(flood, sendFrame(h2.FramePing, 0, "12345678")), end: calm},
	{name: "SETTINGS, CVE-2019-9515", send: repeat(flood, sendFrame(h2.FrameSettings, 0, "")), end: calm},
	{name: "answers that pile up unread, CVE-2018-16843", send: repeat(flood, wideOpen, endless, needAnswers), end: "closed", requests: 1},
	{name: "SETTINGS that move all windows", send: repeat(500, repeat(250, waiting), all(setWindow(1), setWindow(2))), end: calm, requests: 250},
	{name: "PRIORITY, CVE-2019-9513", send: repeat(flood, waiting, sendFrame(h2.FramePriority, 0, "\x80\x00\x00\x03\x10")), end: calm, requests: 1},
	{name: "empty DATA, CVE-2019-9518", send: repeat(flood, upload, sendFrame(h2.FrameData, 0, "")), end: calm, requests: 1},
	{name: "DATA of padding", send: repeat(flood, upload, sendFrame(h2.FrameData, h2.FlagDataPadded, "\x01\x00")), end: calm, requests: 1},
	{name: "window updates", send: repeat(flood, sendFrame(h2.FrameWindowUpdate, 0, "\x00\x00\x00\x01")), end: calm},
	{name: "unknown frames", send: repeat(flood, sendFrame(0xee, 0, "")), end: calm},
	{name: "a large frame", send: sendFrame(0xee, 0, strings.Repeat("x", 1<<20)), end: "GOAWAY FRAME_SIZE_ERROR"},

	{name: "CONTINUATION, CVE-2023-45288", send: repeat(1000, unfinished, sendFrame(h2.FrameContinuation, 0, manyFields)), end: calm},
	{name: "empty CONTINUATION, CVE-2024-30255", send: repeat(flood, unfinished, sendFrame(h2.FrameContinuation, 0, "")), end: calm},
	{name: "no CONTINUATION", send: unfinished, end: "closed", timeouts: true},
	{name: "HPACK bomb, CVE-2016-6581", send: repeat(200, fillTable, sendHead(wholeHead, "GET", "/", strings.Repeat("\xbe", 16000))), end: "431"},
	{name: "large cookies that wait", send: repeat(251, fillTable, sendHead(wholeHead, "GET", "/wait", strings.Repeat("\xbe", 8))), end: "RST REFUSED_STREAM", requests: 250, memory: 128},
	{name: "empty fields, CVE-2019-9516", send: repeat(200, sendHead(wholeHead, "GET", "/", strings.Repeat("\x00\x00\x00", 5000))), end: "431"},
	{name: "many small fields, CVE-2019-15226", send: repeat(200, sendHead(wholeHead, "GET", "/", strings.Repeat(literal("cookie", "a"), 600))), end: "431"},
	{name: "long names that differ, CVE-2022-41717", send: repeat(200, newName), end: "200", requests: 200},
	{name: "a field that comes byte by byte, CVE-2022-41723", send: repeat(100, splitField), end: calm},
	{name: "a bomb in trailers", send: repeat(200, fillTable, all(upload, sendFrame(h2.FrameHeaders, wholeHead, strings.Repeat("\xbe", 16000)))), end: "RST PROTOCOL_ERROR", requests: 200},
	{name: "trailers without end", send: repeat(flood, upload, sendFrame(h2.FrameHeaders, headOnly, literal("a", "b"))), end: calm, requests: 1},

	{name: "closed windows", send: repeat(50, setWindow(0), endless), end: "RST INTERNAL_ERROR", requests: 50, timeouts: true},
	{name: "data dribble, CVE-2019-9511", send: all(repeat(20, setWindow(1), endless), dribble), end: "RST INTERNAL_ERROR", requests: 20, timeouts: true},
	{name: "open windows and no reads, CVE-2019-9517", send: repeat(50, wideOpen, endless), end: "RST INTERNAL_ERROR", requests: 50, timeouts: true, unread: true},
	{name: "silent uploads", send: repeat(250, upload), end: "408", requests: 250, timeouts: true},

	{name: "HTTP1 endless line", http1: true, send: repeat(4000, sendText("GET /"), sendText(strings.Repeat("x", 4<<10))), end: "431"},
	{name: "HTTP1 many small fields, CVE-2019-15226", http1: true, send: repeat(600, sendText("GET / HTTP/1.1\r\n"), sendText("a:\r\n")), end: "431"},
	{name: "HTTP1 unfinished head", http1: true, send: sendText("GET / HTTP/1.1\r\n"), end: "closed", timeouts: true},
	{name: "HTTP1 silent upload", http1: true, send: sendText(chunkedPost), end: "408", requests: 1, timeouts: true},
	{name: "HTTP1 chunk extensions, CVE-2023-39326", http1: true, send: repeat(4000, sendText(chunkedPost), sendText("1;"+strings.Repeat("x", 4000)+"\r\nx\r\n")), end: "400", requests: 1},
	{name: "HTTP1 tiny chunks", http1: true, send: all(repeat(flood, sendText(chunkedPost), sendText("1\r\nx\r\n")), sendText("0\r\n\r\n")), end: "200", requests: 1},
	{name: "HTTP1 trailers without end", http1: true, send: repeat(flood, sendText(chunkedPost+"0\r\n"), sendText("a: b\r\n")), end: "400", requests: 1},
	{name: "HTTP1 pipeline and no reads", http1: true, send: repeat(1000, sendText("GET /endless HTTP/1.1\r\nHost: x\r\n\r\n")), end: "closed", requests: 1, timeouts: true, unread: true},
	{name: "HTTP1 folded lines", http1: true, send: costlyHeads("A: "+strings.Repeat("x", 30<<10), " x"), end: "closed", requests: 21},
	{name: "HTTP1 long Connection", http1: true, send: costlyHeads("Connection: "+strings.Repeat("a,", 15<<10), "B: x"), end: "closed", requests: 21},
}

func newName(c *flooder) {
	c.open(wholeHead, "GET", "/", literal(fmt.Sprint(c.id, strings.Repeat("x", 15<<10)), "a"))
}

// needAnswers sends frames that the proxy must acknowledge.
func needAnswers(c *flooder) {
	c.frame(h2.FramePing, 0, 0, "12345678")
	c.frame(h2.FrameSettings, 0, 0, "")
}

// splitField sends a long name in Huffman code, and then its value in frames of one byte. A decoder
// may read the name again for each frame.
func splitField(c *flooder) {
	const frames = 1900 // just within the bound for one header
	field := literal(strings.Repeat("a", 24<<10), strings.Repeat("a", 16<<10))
	last := len(field) - 1

	c.open(h2.FlagHeadersEndStream, "GET", "/", field[:16000])
	c.frame(h2.FrameContinuation, 0, c.id, field[16000:last-frames])

	for i := last - frames; i < last; i++ {
		c.frame(h2.FrameContinuation, 0, c.id, field[i:i+1])
	}
	c.frame(h2.FrameContinuation, h2.FlagContinuationEndHeaders, c.id, field[last:])
}

// dribble takes the responses byte by byte, until the first is reset.
func dribble(c *flooder) {
	for c.out.Flush() == nil {
		switch f, _ := c.ReadFrame(); f := f.(type) {
		case nil, *h2.RSTStreamFrame:
			return
		case *h2.DataFrame:
			_ = c.WriteWindowUpdate(f.StreamID, 1)
		}
	}
}

// costlyHeads sends 20 heads that are just within the limits: a long line and 490 short ones.
func costlyHeads(long, short string) func(*flooder) {
	head := fmt.Sprintf("GET / HTTP/1.1\r\nHost: x\r\n%s\r\n%s\r\n", long, strings.Repeat(short+"\r\n", 490))
	return all(repeat(20, sendText(head)), sendText("GET / HTTP/1.0\r\n\r\n"))
}
