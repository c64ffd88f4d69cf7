package front_test

import (
	"bufio"
	"io"
	"net/http"
	"net/textproto"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http/httpguts"
)

// An exception1 is a kind of request of which ours refuses a part that net/http accepts.
type exception1 struct {
	name, part string // "head", "body", or the "next" request
	pattern    *regexp.Regexp
	sample     string
}

var blankFold = regexp.MustCompile(`\n[ \t]+\r?\n`)

var exceptions1 = []exception1{
	{"half a preface", "head", regexp.MustCompile(`^PRI \* HTTP/2\.0\r?\n`), "PRI * HTTP/2.0||XX||"},
	{"an encoding in HTTP/1.0", "next", regexp.MustCompile(`(?is)^[^\n]* HTTP/1\.0\r?\n(.*\n)?Transfer-Encoding:`), "GET / HTTP/1.0|Connection: keep-alive|Transfer-Encoding: chunked||" + get},
	{"close beside keep-alive", "next", regexp.MustCompile(`(?is)^[^\n]* HTTP/1\.0\r?\n(.*\n)?Connection:.*close`), "GET / HTTP/1.0|Connection: keep-alive, close||" + get},
	{"a folded line without text", "head", blankFold, post + "A: b| | c||"},
	{"such a line in trailers", "body", blankFold, chunked + "0|A: b| ||"},
	{"a bare LF in trailers", "body", regexp.MustCompile(`\n0+([ \t;].*)?\r\n(.+\r\n)*(.*[^\r\n])?\n`), chunked + "0|A: b\nC: d||"},
	{"a space in a trailer's name", "body", regexp.MustCompile(`\n0+([ \t;].*)?\r\n(.+\n)*[^:\s]+ [^:\n]*:`), chunked + "0|A : b||"},
}

func FuzzHTTP1(f *testing.F) {
	for i, stream := range streams1(40) {
		f.Add([]byte(stream), uint16(i))
	}

	f.Add([]byte(crlf(chunked+"1|a|0||"+get)), uint16(everyByte))
	f.Fuzz(func(t *testing.T, stream []byte, cut uint16) {
		synctest.Test(t, func(t *testing.T) { judge1(t, string(stream), int(cut)) })
	})
}

// judge1 returns the name of the exception that the stream has met, if any.
func judge1(t *testing.T, stream string, cut int) (exception string) {
	if strings.HasPrefix(stream, preface) {
		return ""
	}

	ours := start(false, nil)
	ours.send(stream, cut)
	ours.end(t)

	want, texts, rest := verdict(t, stream, cut)
	got := ours.got
	i := 0
	for i < min(len(got), len(want)) && same(*got[i], *want[i]) {
		i++
	}

	if i < len(got) || i < len(want) {
		for _, e := range exceptions1 {
			if e.part == "body" && i == len(got)-1 && i < len(want) && failsAlone(*got[i], *want[i]) && e.pattern.MatchString(texts[i]) ||
				e.part == "head" && i == len(got) && e.pattern.MatchString(texts[i]) ||
				e.part == "next" && i == len(got) && i > 0 && e.pattern.MatchString(texts[i-1]) {
				exception = e.name
			}
		}

		if exception == "" {
			t.Fatalf("%q, cut at %d (-net/http +ours):\n%s", stream, cut, cmp.Diff(want, got))
		}
	}

	exact := exception == "" && !strings.HasPrefix(stream, "PRI * HTTP/2.0") // a bad preface needs no answer: RFC 9113, Section 3.4
	if problem := checkResponses(bufio.NewReader(&ours.out), got, exact, rest); problem != "" {
		t.Fatalf("%q, cut at %d: %s", stream, cut, problem)
	}

	return exception
}

// same lets a body that fails break off anywhere.
func same(a, b request) bool {
	if a.End == "badly" && (strings.HasPrefix(a.Body, b.Body) || strings.HasPrefix(b.Body, a.Body)) {
		a.Body = b.Body
	}
	return reflect.DeepEqual(a, b)
}

// failsAlone reports whether two requests differ only in that the body of the first has failed.
func failsAlone(a, b request) bool {
	b.End = "badly"
	b.Trailer = nil
	return same(a, b)
}

// keepAlive is as loose as net/http's server, which is looser than ReadRequest.
var keepAlive = regexp.MustCompile(`(?i)(^|[ \t,])keep-alive($|[ \t,])`)

// verdict returns the requests that net/http finds, the text of each, and what is left. The
// standard engine also closes where a request only may have two framings, or has "close" as a word
// within a token. It resumes there, as ReadRequest allows.
func verdict(t *testing.T, stream string, cut int) (requests []*request, texts []string, rest string) {
	rest = stream
	for resume := true; resume && rest != "" && !strings.HasPrefix(rest, preface); {
		standard := start(true, nil)
		if cut != everyByte {
			standard.send(rest, cut-len(stream)+len(rest))
		} else {
			standard.send(rest, cut)
		}

		standard.end(t)
		resume = false
		for _, got := range standard.got {
			source := strings.NewReader(rest)
			in := bufio.NewReader(source)
			q, err := http.ReadRequest(in)
			if err != nil {
				t.Fatalf("the judge has lost its place at %q: %v", rest, err)
			}

			_, _ = io.Copy(io.Discard, q.Body) // got has the result
			text := rest[:len(rest)-source.Len()-in.Buffered()]
			requests = append(requests, got)
			texts = append(texts, text)
			rest = rest[len(text):]
			if q.Method == http.MethodPost { // RFC 9112, Section 2.2
				rest = rest[min(4, len(rest)-len(strings.TrimLeft(rest, "\r\n"))):]
			}

			_, fields, _ := strings.Cut(text, "\n")
			h, _ := textproto.NewReader(bufio.NewReader(strings.NewReader(fields))).ReadMIMEHeader()
			twoFramings := h["Transfer-Encoding"] != nil && (h["Content-Length"] != nil || !q.ProtoAtLeast(1, 1))
			closes := q.TransferEncoding != nil ||
				!q.ProtoAtLeast(1, 1) ||
				strings.Contains(strings.ToLower(h.Get("Connection")), "close")
			keeps := !q.Close ||
				!q.ProtoAtLeast(1, 1) && keepAlive.MatchString(h.Get("Connection")) && !httpguts.HeaderValuesContainsToken(h["Connection"], "close")
			resume = closes && got.End == "well" && keeps && !twoFramings && q.Method != http.MethodConnect
		}
	}

	return requests, texts, rest
}

// checkResponses wants one for each request that was served. Unless that was the last, one more refuses what is left.
func checkResponses(in *bufio.Reader, served []*request, exact bool, rest string) (problem string) {
	for _, q := range slices.Concat(served, []*request{nil}) {
		method := http.MethodGet
		if _, err := in.Peek(1); q != nil {
			method = q.Method
		} else if exact && (err == nil && rest == "" || err != nil && strings.Trim(rest, "\r\n") != "") {
			return "expected a refusal if, and only if, something is left"
		} else if err != nil {
			return ""
		}

		r, err := http.ReadResponse(in, &http.Request{Method: method})
		if err == nil && r.StatusCode == http.StatusContinue && q != nil && q.Header["Expect"] != nil {
			r, err = http.ReadResponse(in, r.Request)
		}
		if err != nil {
			return err.Error()
		}

		body, err := io.ReadAll(r.Body)
		if err != nil || q == nil && (r.StatusCode < 400 || !r.Close) || q != nil && (r.Header["Served"] == nil || method != http.MethodHead && string(body) != q.answer()) {
			return "wrong response: " + r.Status + " " + string(body)
		}

		if r.Close {
			if in.Buffered() > 0 || q != nil && q != served[len(served)-1] {
				return "more follows the last response"
			}
			break
		}
	}

	return ""
}
