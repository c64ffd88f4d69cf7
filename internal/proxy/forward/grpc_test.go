package forward

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

// The server resets each call after a second. That is its fault unless the call has expired.
func TestResetCall(t *testing.T) {
	for _, row := range []struct{ name, contentType, timeout, want string }{
		{"after its deadline", "application/grpc", "500m", "200 4 499 0"},
		{"before its deadline", "application/grpc", "1M", "502  502 1"},
		{"without a deadline", "application/grpc", "", "502  502 1"},
		{"no gRPC", "text/plain", "500m", "502  502 1"},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.pool.Protocol = model.HTTP2
			r.addServer(func(http.ResponseWriter, *http.Request) {
				time.Sleep(time.Second)
				panic(http.ErrAbortHandler)
			})

			request := must.Get(http.NewRequest(http.MethodPost, "http://a/", strings.NewReader("call")))
			request.Header = http.Header{"Content-Type": {row.contentType}, "Grpc-Timeout": {row.timeout}}
			response := must.Get(r.http2Client().Do(request))
			defer response.Body.Close()

			record := <-r.records
			pool, _ := r.pools.PoolStatus("web")
			got := fmt.Sprint(response.StatusCode, " ", response.Header.Get("Grpc-Status"), " ", record.Status, " ", pool.Servers[0].Failures)
			r.check("status, gRPC's status, the record's, and the server's failures", got, row.want)
		})
	}
}

// A call keeps its server while its client reads nothing, so the server feels the client's pace.
func TestCallsAreNotReadAhead(t *testing.T) {
	for contentType, want := range map[string]int{"application/grpc": 503, "text/plain": 200} {
		inMemory(t, contentType, func(r *rig) {
			r.pool.Protocol = model.HTTP2
			r.addDownloads()

			w := r.connect()
			w.send("POST /file HTTP/1.1|Host: a|Content-Length: 0|Content-Type: " + contentType + "||")
			time.Sleep(10 * time.Millisecond)

			r.check("a page meanwhile", r.get("/").status, want)
			r.check("the body is whole", w.reply("POST").body == download, true)
		})
	}
}
