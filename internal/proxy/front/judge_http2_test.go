package front_test

import (
	"errors"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	preface  = http2.ClientPreface
	greeting = preface + "\x00\x00\x00\x04\x00\x00\x00\x00\x00" // with empty SETTINGS
)

// A step is a frame of the client, with its CONTINUATIONs.
type step struct {
	http2.FrameHeader
	frame   http2.Frame // nil after an error
	err     error
	old     bool          // HEADERS have had this stream or a later one
	ours    http2.ErrCode // of our GOAWAY
	skipped bool          // net/http takes the stream for idle, because it has not counted malformed HEADERS
}

func (s step) has(name string, match func(value string) bool) bool {
	f, ok := s.frame.(*http2.MetaHeadersFrame)
	return ok &&
		slices.ContainsFunc(f.Fields, func(f hpack.HeaderField) bool { return f.Name == name && match(f.Value) })
}

func anything(string) bool { return true }

// exceptions2 are the steps at which ours refuses a request or ends the connection, and net/http does not.
var exceptions2 = []struct {
	name, sample string
	match        func(step) bool
}{
	{"a length that is no number", headers(1, endAll, post2+"content-length=x"), func(s step) bool {
		return s.has("content-length", func(v string) bool {
			_, err := strconv.ParseUint(v, 10, 63)
			return err != nil
		})
	}},
	{"an empty :protocol", headers(1, endAll, get2+":protocol="), func(s step) bool { return s.has(":protocol", anything) }},
	{"a user in CONNECT", headers(1, endAll, ":method=CONNECT|:authority=u@a:1"), func(s step) bool {
		return s.has(":authority", func(v string) bool { return strings.Contains(v, "@") })
	}},
	{"a trailer of the connection", headers(1, endHeaders, post2) + headers(1, endAll, "upgrade=a"), func(s step) bool {
		return s.old &&
			slices.ContainsFunc(strings.Fields("connection keep-alive proxy-connection transfer-encoding upgrade te"), func(name string) bool { return s.has(name, anything) })
	}},
	{"a stream that depends on itself", frame(http2.FramePriority, 0, 1, "\x00\x00\x00\x01\x00"), func(s step) bool {
		f, ok := s.frame.(*http2.PriorityFrame)
		return ok && f.StreamDep == f.StreamID
	}},
	{"a malformed frame on an idle stream", frame(http2.FrameWindowUpdate, 0, 7, "\x00\x00\x00\x00"), func(s step) bool {
		return s.Type != http2.FrameHeaders && s.err != nil && (!s.old || s.StreamID%2 == 0)
	}},
	{"bad HPACK after a bad field", frame(http2.FrameHeaders, endAll, 1, block(get2+"A=b")+"\x00\x01a\x81\xff"), func(s step) bool {
		return s.Type == http2.FrameHeaders && s.err != nil && s.ours == http2.ErrCodeCompression
	}},
	{"a number that malformed HEADERS have used up", headers(3, endAll, get2+"A=b") + headers(1, endAll, get2), func(s step) bool {
		return s.Type == http2.FrameHeaders && s.skipped
	}},
	{"malformed HEADERS that open no stream", headers(2, endAll, get2+"A=b"), func(s step) bool {
		return s.Type == http2.FrameHeaders && s.err != nil && (s.old || s.StreamID%2 == 0)
	}},
	{"HEADERS with more padding than bytes", frame(http2.FrameHeaders, endAll|http2.FlagHeadersPadded, 1, "\x09\x82"), func(s step) bool {
		return s.Type == http2.FrameHeaders && s.err != nil && s.Flags.Has(http2.FlagHeadersPadded)
	}},
}

// endsStandard reports whether net/http has a reason to end the connection that ours need not share.
func (s step) endsStandard() bool {
	switch f := s.frame.(type) {
	case *http2.SettingsFrame: // which RFC 9113 allows
		priorities := false // which ours does not know: RFC 9218
		for i := range f.NumSettings() {
			priorities = priorities || f.Setting(i).ID == http2.SettingNoRFC7540Priorities
		}
		return f.IsAck() || f.HasDuplicates() || f.NumSettings() > 100 || priorities
	case *http2.MetaHeadersFrame: // trailers that cross a reset
		return s.old
	}

	// Ours ignores PRIORITY_UPDATE, and resets only the stream if a bad field has a CONTINUATION.
	return s.skipped ||
		s.Type == http2.FramePriorityUpdate ||
		s.Type == http2.FrameHeaders && s.err != nil && !s.Flags.Has(http2.FlagHeadersEndHeaders)
}

func FuzzHTTP2(f *testing.F) {
	for i, stream := range streams2(40) {
		f.Add([]byte(stream), uint16(i))
	}
	f.Fuzz(func(t *testing.T, frames []byte, cut uint16) {
		synctest.Test(t, func(t *testing.T) { judge2(t, string(frames), int(cut)) })
	})
}

func newFramer(r io.Reader) *http2.Framer {
	f := http2.NewFramer(nil, r)
	f.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	f.SetMaxReadFrameSize(16 << 10)
	return f
}

// A trial2 follows what an engine writes.
type trial2 struct {
	*trial
	framer  *http2.Framer
	credit  map[uint32]int64 // by stream: WINDOW_UPDATEs less DATA
	initial int64
	gone    bool // it has sent GOAWAY
	code    http2.ErrCode
}

func start2(standard bool) *trial2 {
	r := &trial2{trial: start(standard, nil), credit: map[uint32]int64{0: 65535}, initial: 65535}
	r.framer = newFramer(&r.out)
	r.send(greeting, 0)
	return r
}

func (r *trial2) take(t *testing.T, s step, text string, cut int) {
	switch f := s.frame.(type) {
	case *http2.WindowUpdateFrame:
		r.credit[f.StreamID] += int64(f.Increment)
	case *http2.SettingsFrame:
		for i := range f.NumSettings() {
			if f.Setting(i).ID == http2.SettingInitialWindowSize {
				r.initial = int64(f.Setting(i).Val)
			}
		}
	}

	for r.send(text, cut); r.out.Len() > 0; {
		f, err := r.framer.ReadFrame()
		if err != nil {
			t.Errorf("%T wrote a bad frame: %v", r.engine, err)
			return
		}

		if last, ok := f.(*http2.GoAwayFrame); ok {
			r.code = last.ErrCode
		}

		h := f.Header()
		r.gone = r.gone || h.Type == http2.FrameGoAway
		if h.Type == http2.FrameData && h.Length > 0 {
			r.credit[0] -= int64(h.Length)
			r.credit[h.StreamID] -= int64(h.Length)
			if r.credit[0] < 0 || r.credit[h.StreamID]+r.initial < 0 {
				t.Errorf("%T wrote beyond a window: %v", r.engine, h)
			}
		}
	}
}

// requests evens out more habits of net/http: it hides an expectation, and the names of framing in
// Trailer. No server gets those.
func (r *trial2) requests() (all []request) {
	for _, got := range r.got {
		q := *got
		q.Header = q.Header.Clone()
		if strings.Contains(strings.ToLower(strings.Join(q.Header["Expect"], ",")), "100-continue") {
			delete(q.Header, "Expect")
		}

		q.Header["Trailer"] = append([]string{}, slices.DeleteFunc(q.Header["Trailer"], func(name string) bool {
			return name == "Content-Length" || name == "Transfer-Encoding" || name == "Trailer"
		})...)
		if q.End == "badly" || q.End == "" && r.gone { // net/http closes a second after its GOAWAY
			q.End = "badly"
			q.Body = ""
		}

		all = append(all, q)
	}

	return all
}

// judge2 compares the engines after each step, until they part for a known reason. It returns the name of an exception.
func judge2(t *testing.T, frames string, cut int) (exception string) {
	ours := start2(false)
	standard := start2(true)
	source := strings.NewReader(frames)
	defer standard.end(t)
	defer ours.end(t)

	var last, counted uint32
	for in, parted := newFramer(source), false; source.Len() > 0; {
		var s step
		begin := len(frames) - source.Len()
		s.FrameHeader, _ = http2.ReadFrameHeader(strings.NewReader(frames[begin:])) // the Framer has the error
		s.frame, s.err = in.ReadFrame()
		if s.err != nil {
			s.frame = nil
		}

		s.old = s.StreamID <= last
		s.skipped = counted < s.StreamID && s.StreamID <= last
		if s.Type == http2.FrameHeaders {
			last = max(last, s.StreamID)
			if s.err == nil {
				counted = max(counted, s.StreamID)
			}
		}

		text := frames[begin : len(frames)-source.Len()]
		at := cut
		if cut != everyByte {
			at -= begin
		}

		ours.take(t, s, text, at)
		if !parted {
			standard.take(t, s, text, at)
			got, want := ours.requests(), standard.requests()
			s.ours = ours.code

			differ := !reflect.DeepEqual(got, want) || ours.gone != standard.gone
			stricter := ours.gone ||
				len(got) < len(want) ||
				len(got) == len(want) && slices.EqualFunc(got, want, func(a, b request) bool { return same(a, b) || failsAlone(a, b) })
			for _, e := range exceptions2 {
				if differ && stricter && len(got) <= len(want) && e.match(s) {
					exception = e.name
				}
			}

			// Each engine announces its own largest frame.
			excused := exception != "" ||
				ours.gone && errors.Is(s.err, http2.ErrFrameTooLarge) ||
				standard.gone && !ours.gone && s.endsStandard()
			if differ && !excused {
				t.Fatalf("%q, cut at %d, after %v (%v): GOAWAY from net/http %t, from ours %t (-net/http +ours):\n%s",
					frames, cut, s.FrameHeader, s.err, standard.gone, ours.gone, cmp.Diff(want, got))
			}

			parted = differ || ours.gone
		}

		if _, goesOn := s.err.(http2.StreamError); s.err != nil && !goesOn {
			break
		}
	}

	return exception
}
