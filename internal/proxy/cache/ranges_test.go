package cache

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// serveRanges makes the server honor ranges of a text. It returns the Range headers that the server gets.
func (r *rig) serveRanges(text string) *[]string {
	ranges := new([]string)
	r.server = func(w message.ResponseWriter, q *message.Request) {
		*ranges = append(*ranges, q.Header.Get("Range"))
		message.ServeContent(w, q, time.Time{}, strings.NewReader(text))
	}

	return ranges
}

func TestRangesFill(t *testing.T) {
	run(t, "whole file", func(r *rig) {
		r.serveRanges("film")
		r.expect("Range: bytes=0-", "miss 206 film")
		r.expect("Range: bytes=1-", "hit 206 ilm")
		r.expect("", "hit 200 film")
		r.expect("Range: items=0-9", "hit 200 film")
	})

	run(t, "malformed size", func(r *rig) {
		r.response += "|Content-Range: bytes 0-0/1,000|Content-Length: 1"
		r.server = func(w message.ResponseWriter, _ *message.Request) {
			w.WriteHeader(http.StatusPartialContent)
			fmt.Fprint(w, "f")
		}

		r.expect("Range: bytes=0-0", "miss 206 f")
		r.expect("Range: bytes=0-0", "miss 206 f")
	})

	run(t, "parts", func(r *rig) {
		r.serveRanges("film")
		r.expect("Range: bytes=0-1", "miss 206 fi")
		r.expect("Range: bytes=2-", "miss 206 lm")
		r.expect("Range: bytes=1-2", "hit 206 il")

		time.Sleep(time.Hour)
		r.expect("Range: bytes=2-", "miss 206 lm")
		r.expect("Range: bytes=2-", "hit 206 lm")
	})

	run(t, "another unit", func(r *rig) {
		ranges := r.serveRanges("film")
		r.expect("Range: bytes=0-1", "miss 206 fi")
		r.fetch(page, "Range: items=0-1")
		r.equal(fmt.Sprint(*ranges), "[bytes=0-1 items=0-1]")
	})

	run(t, "a part says nothing about another visitor's file", func(r *rig) {
		ranges := r.serveRanges("film")
		r.expect("Range: bytes=0-1", "miss 206 fi")
		r.expect("Range: bytes=2-|Cookie: id=1", "miss 206 lm")
		r.equal(fmt.Sprint(*ranges), "[bytes=0-1 bytes=2-]")
	})

	for name, row := range map[string]struct {
		response string
		size     int
	}{
		"large file":   {"Cache-Control: max-age=60", 1<<17 + 1},
		"private file": {"Cache-Control: private", 4},
	} {
		run(t, name, func(r *rig) {
			r.response = row.response
			ranges := r.serveRanges(strings.Repeat("x", row.size))
			for range 3 {
				r.expect("Range: bytes=0-1", "miss 206 xx")
			}

			if slices.Contains(*ranges, "") {
				r.Errorf("the server got the ranges %q, want one in each request", *ranges)
			}
		})
	}
}
