package forward

import (
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestEachSideHasItsTimeouts(t *testing.T) {
	silent := func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }
	reads := func(_ http.ResponseWriter, q *http.Request) {
		_, _ = io.Copy(io.Discard, q.Body)
		time.Sleep(time.Hour)
	}

	sends := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, download) }
	upload := "POST / HTTP/1.1|Host: a|Content-Length: 2000000||" + numbered(2_000_000)
	for _, row := range []struct {
		name, request string
		server        http.HandlerFunc
		buffers       bool
		want          string
	}{
		{"client_read", upload[:100_000], reads, false, "408 after 11s"},
		{"client_write", get, sends, false, "200 after 12s"},
		{"server_read", get, silent, false, "504 after 3s"},
		{"server_read after an upload", upload, reads, false, "504 after 3s"},
		{"server_read after a buffered upload", upload, reads, true, "504 after 3s"},
		{"server_write", upload, silent, false, "504 after 4s"},
		{"server_write of a buffered upload", upload, silent, true, "504 after 4s"},
	} {
		bothProtocols(t, row.name, func(r *rig) {
			r.site.Default.Transfer = model.Transfer{
				BufferRequests: &row.buffers, BufferResponses: new(false),
				ClientRead: 11 * time.Second, ClientWrite: 12 * time.Second, ServerRead: 3 * time.Second, ServerWrite: 4 * time.Second,
			}

			r.addServer(row.server)
			go r.connect().send(row.request)
			record := <-r.records
			r.check("end", fmt.Sprint(record.Status, " after ", record.Total), row.want)
		})
	}

	bothProtocols(t, "a client's pause is not the server's", func(r *rig) {
		r.site.Default.Transfer = model.Transfer{BufferResponses: new(false), ServerRead: time.Second}
		r.addServer(sends)
		w := r.connect()
		w.send(get)
		time.Sleep(30 * time.Second)
		r.check("the body is whole", w.reply("GET").body == download, true)
	})

	bothProtocols(t, "a server's pause is not the client's", func(r *rig) {
		r.site.Default.Transfer = model.Transfer{ClientRead: time.Second, ClientWrite: time.Second}
		r.addServer(func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(30 * time.Second)
			fmt.Fprint(w, "a")
			flush(w)
			time.Sleep(30 * time.Second)
		})

		got := r.send("POST / HTTP/1.1|Host: a|Content-Length: 1||a")
		r.check("response", fmt.Sprintln(got.body, got.err), "a <nil>\n")
	})

	inMemory(t, "tunnel", func(r *rig) {
		r.site.Default.Transfer.Tunnel = 5 * time.Second
		r.openTunnel()
		r.check("closed after", (<-r.records).Total, 5*time.Second)
	})
}
