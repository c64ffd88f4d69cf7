package cache

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/engine"
)

func TestTrailersPassAndAreNotStored(t *testing.T) {
	run(t, "", func(r *rig) {
		r.server = func(w message.ResponseWriter, _ *message.Request) {
			fmt.Fprint(w, "body")
			w.SetTrailer(message.Header{{Name: "Sum", Value: "1"}})
		}

		for range 2 {
			w := new(engine.Recorder)
			r.equal(r.serve(w, page, ""), "miss")
			r.equal(w.Trailer.Get("Sum"), "1")
		}
	})
}

func TestErrorLeavesTheStoredResponse(t *testing.T) {
	run(t, "", func(r *rig) {
		r.expect("", "miss 200 1")

		r.response = "Cache-Control: no-store"
		r.server = func(w message.ResponseWriter, _ *message.Request) { w.WriteHeader(http.StatusBadGateway) }
		r.expect("Cache-Control: max-age=0", "miss 502 ")

		r.expect("", "hit 200 1")
	})
}

func TestPrivatePageOfAVisitorLeavesOthersTheirLock(t *testing.T) {
	run(t, "", func(r *rig) {
		r.response = "Cache-Control: private"
		r.expect("Cookie: id=1", "miss 200 1")

		r.response = "Cache-Control: max-age=60"
		r.equal(r.together("", ""), "hit 200 2, miss 200 2 in 1s")
	})
}

// A reasonRecorder keeps the status text too.
type reasonRecorder struct {
	engine.Recorder
	reason message.Reason
}

func (w *reasonRecorder) SetReason(reason message.Reason) { w.reason = reason }

func TestStatusTextIsStored(t *testing.T) {
	run(t, "", func(r *rig) {
		reason := message.Reason{Status: http.StatusOK, Text: "Fine"}
		r.response += `|Etag: "1"`
		r.server = func(w message.ResponseWriter, q *message.Request) {
			if q.Header.Has("If-None-Match") {
				w.WriteHeader(http.StatusNotModified)
				return
			}

			w.SetReason(reason)
			fmt.Fprint(w, "body")
		}

		for _, outcome := range []string{"miss", "hit", "revalidated"} {
			w := new(reasonRecorder)
			r.equal(r.serve(w, page, ""), outcome)
			r.equal(w.reason, reason)
			time.Sleep(40 * time.Second)
		}
	})
}
