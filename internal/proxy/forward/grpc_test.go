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

// The server resets each call after a second.
func TestResetCall(t *testing.T) {
	for _, row := range []struct{ name, contentType, timeout, want string }{
		{"after its deadline", "application/grpc", "500m", "200 4 499"},
		{"before its deadline", "application/grpc", "1M", "502  502"},
		{"without a deadline", "application/grpc", "", "502  502"},
		{"no gRPC", "text/plain", "500m", "502  502"},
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

			got := fmt.Sprint(response.StatusCode, " ", response.Header.Get("Grpc-Status"), " ", (<-r.records).Status)
			r.check("status, gRPC's status, and the record's", got, row.want)
		})
	}
}
