package front_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// In these texts, | stands for CRLF, or ends a field of HTTP/2.
const (
	get     = "GET /2 HTTP/1.1|Host: a||"
	post    = "POST / HTTP/1.1|Host: a|"
	chunked = post + "Transfer-Encoding: chunked||"
	get2    = ":method=GET|:scheme=http|:authority=a|:path=/|"
	post2   = ":method=POST|:scheme=http|:authority=a|:path=/|"

	endHeaders = http2.FlagHeadersEndHeaders
	endAll     = endHeaders | http2.FlagHeadersEndStream
)

func crlf(text string) string { return strings.ReplaceAll(text, "|", "\r\n") }

// odd1 are requests that a good one follows, to show where they end.
var odd1 = []string{
	post + "Content-Length: 6|Transfer-Encoding: chunked||0||G", post + "Transfer-Encoding: chunked|Content-Length: 3||1|a|0||",
	post + "Content-Length: 1|Content-Length: 2||ab", post + "Content-Length: 1|Content-Length: 1||a", post + "Content-Length: +1||a",
	post + "Content-Length: 1, 1||a", post + "Content-Length:||", post + "Content-Length : 1||a", post + "Content-Length: 1||a||",
	post + "Transfer-Encoding : chunked||0||", post + "Transfer-Encoding:| chunked||0||", post + "Transfer-Encoding: \vchunked||0||",
	post + "Transfer-Encoding: chunked, identity||0||", post + "Transfer-Encoding: chun\u212aed||0||", post + "A: b\rContent-Length: 1||a",
	post + "Transfer-Encoding: chunked|Transfer-Encoding: chunked||0||", post + "Expect: 100-continue|Content-Length: 1||a",
	chunked + "1\na|0||", chunked + "1;a\nb|a|0||", chunked + "1|ab|0||", chunked + "1|a\n0||", chunked + "0x1|a|0||", chunked + "1 ;a|a|0||",
	chunked + "10000000000000001|a|0||", chunked + "0|A: b| c|Content-Length: 1||", "POST / HTTP/1.0|Transfer-Encoding: chunked||0||",
	"GET http://b/ HTTP/1.1|Host: a||", "GET / HTTP/1.1|Host: a|Host: b||", "GET / HTTP/1.1| Host: a||", "GET /%zz HTTP/1.1|Host: a||",
	post + "Expect: a 100-continue||", post + "Transfer-Encoding: chunked| ||0||", post + "Content-Length: 1| ||a",
	post + "A: b| c|\td ||", post + "Connection: a close||",
	"GET / HTTP/1.0|Connection: a keep-alive||", "GET / HTTP/1.0|Connection: a|Connection: keep-alive||", "GET / HTTP/1.0|Connection: a|Connection: a keep-alive||",
	post + "|\n||", "CONNECT a:1 HTTP/1.1||", "OPTIONS * HTTP/1.1\nHost: a\n\n", "GET  / HTTP/1.1|Host: a||", "GET / HTTP/2.0||", "|",
}

// A dice makes streams from a grammar.
type dice struct{ *rand.Rand }

func (d dice) pick(from ...string) string { return from[d.IntN(len(from))] }

// mostly returns the first choice, and now and then any.
func (d dice) mostly(from ...string) string {
	return d.pick(from[0], from[0], from[0], d.pick(from...))
}

func (d dice) request1() string {
	text := d.pick("GET", "POST", "PUT", "HEAD") + " " + d.mostly("/", "/flush", "/a%2f?%", "http://b/c", "//a/../b", "/\xff") + " HTTP/1." + d.mostly("1", "0", "2") +
		d.mostly("|", "\n") + d.mostly("Host: a|", "hOST:a:80 |", "")
	for range d.IntN(3) {
		text += d.pick("A: b", "a:\tc ", "A:", "A: b| c", "Pragma: no-cache", "Cookie: a=b", "Connection: keep-alive", "Connection: a, Close", "Expect: 100-continue", "Te: trailers") + d.mostly("|", "\n")
	}

	body := d.pick("a", "0\r\n\r\n", "GET / HTTP/1.0\n\n")
	return text + d.pick("|", fmt.Sprintf("Content-Length: %s%d||%s", d.mostly("", "0", "-"), len(body), body),
		fmt.Sprintf("Transfer-Encoding: %s|%s|%x%s|%s|0|%s|", d.mostly("chunked", "Chunked", "gzip"), d.mostly("", "Trailer: b, A|", "Content-Length: 1|"),
			len(body), d.mostly("", ";a=b", " ", "x"), body, d.pick("", "A: b|", "B: c|b: d|")))
}

func generated1(n int) (streams []string) {
	for d := (dice{rand.New(rand.NewPCG(1, 1))}); len(streams) < n; {
		streams = append(streams, crlf(d.request1()+d.request1()))
	}
	return streams
}

// streams1 returns the odd requests, and n generated streams.
func streams1(n int) (streams []string) {
	for _, text := range odd1 {
		streams = append(streams, crlf(text+get))
	}

	for _, e := range exceptions1 {
		streams = append(streams, crlf(e.sample))
	}

	return append(streams, generated1(n)...)
}

func frame(kind http2.FrameType, flags http2.Flags, id uint32, payload string) string {
	var b bytes.Buffer
	_ = http2.NewFramer(&b, nil).WriteRawFrame(kind, flags, id, []byte(payload))
	return b.String()
}

// block encodes fields without Huffman's code, so that the fuzzer can change their text. Each enters the table.
func block(fields string) (text string) {
	for field := range strings.SplitSeq(strings.TrimSuffix(fields, "|"), "|") {
		name, value, _ := strings.Cut(field, "=")
		text += fmt.Sprintf("\x40%c%s%c%s", len(name), name, len(value), value)
	}
	return text
}

func headers(id uint32, flags http2.Flags, fields string) string {
	return frame(http2.FrameHeaders, flags, id, block(fields))
}

func (d dice) request2(id uint32) string {
	var b bytes.Buffer
	_ = hpack.NewEncoder(&b).WriteField(hpack.HeaderField{Name: ":path", Value: d.mostly("/", "/big", "/flush", "*", "a")})
	head := d.pick("\x82", "\x83") + "\x86" + b.String() + block(d.mostly(":authority=a|", "host=b|", "")+d.pick("a=b|a=c", "cookie=a|cookie=b", "content-length=2",
		"trailer=a", "trailer=a", "expect=100-continue", "te=trailers", d.pick("transfer-encoding=chunked", "A=b", "a=b\r\nc: d", ":path=/", "content-length=0")))
	other := d.mostly("", frame(http2.FrameRSTStream, 0, id, "\x00\x00\x00\x08"), frame(http2.FramePing, 0, 0, "12345678"),
		frame(http2.FrameSettings, 0, 0, "\x00\x04\x00\x00\x00\x01"), frame(http2.FrameWindowUpdate, 0, id, "\x00\x01\x00\x00"), frame(http2.FrameGoAway, 0, 0, "\x00\x00\x00\x00\x00\x00\x00\x00"))
	open := d.pick(frame(http2.FrameHeaders, endHeaders, id, head), frame(http2.FrameHeaders, 0, id, head[:4])+frame(http2.FrameContinuation, endHeaders, id, head[4:])) +
		d.pick(frame(http2.FrameData, 0, id, "a"), frame(http2.FrameData, http2.FlagDataPadded, id, "\x01ab\x00")) + other

	return d.pick(frame(http2.FrameHeaders, endAll, id, head)+other, open+frame(http2.FrameData, http2.FlagDataEndStream, id, "b"), open+headers(id, endAll, "a=b"))
}

// streams2 returns a few odd streams, and n generated ones.
func streams2(n int) []string {
	big := headers(1, endAll, strings.Replace(get2, "=/", "=/big", 1))
	streams := []string{
		big + frame(http2.FrameWindowUpdate, 0, 1, "\x00\x01\x00\x00") + frame(http2.FrameWindowUpdate, 0, 0, "\x00\x00\x00\x09"),
		frame(http2.FrameSettings, 0, 0, "\x00\x04\x00\x00\x00\x01\x00\x01\x00\x00\x00\x00") + big + frame(http2.FrameHeaders, endAll, 3, "\xc1\xc0\xbf\xbe"),
		headers(1, endHeaders, post2+"content-length=1") + frame(http2.FrameData, http2.FlagDataEndStream, 1, "ab"),
		headers(1, endHeaders, post2+"content-length=2") + frame(http2.FrameData, http2.FlagDataEndStream, 1, "a"),
		headers(1, endHeaders, post2+"content-length= 1") + frame(http2.FrameData, http2.FlagDataEndStream, 1, "a"),
		headers(1, endHeaders, post2) + headers(1, endAll, "a=b"),
		headers(1, endHeaders, post2+"trailer=host") + headers(1, endAll, "host=b"),
		headers(1, endAll, get2+"te=trailers|te=trailers"), headers(1, endAll, get2+"cookie=a |cookie= b"),
	}

	for _, e := range exceptions2 {
		streams = append(streams, e.sample)
	}

	for d := (dice{rand.New(rand.NewPCG(2, 2))}); n > 0; n-- {
		streams = append(streams, d.request2(1)+d.request2(3))
	}

	return streams
}
