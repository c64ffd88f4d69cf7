package forward

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// numbered returns a text in which no part is like another.
func numbered(size int) string {
	var text []byte
	for i := 0; len(text) < size; i++ {
		text = append(strconv.AppendInt(text, int64(i), 10), " is the number of this line\n"...)
	}
	return string(text[:size])
}

var download = numbered(400_000)

func (r *rig) checkBuffersAreFree() {
	r.Helper()
	synctest.Wait()
	memory, disk := r.handler.buffers.Used()
	r.check("bytes in buffers", memory+disk, int64(0))
}

func TestBufferedRequests(t *testing.T) {
	for _, size := range []int{0, spoolAbove, spoolAbove + 1, 200_000} {
		bothProtocols(t, fmt.Sprint("slow chunks of ", size, " bytes"), func(r *rig) {
			r.site.Default.Transfer.BufferRequests = new(true)
			r.addListener().Close() // the first attempt is refused

			body := download[:size]
			r.addServer(func(w http.ResponseWriter, q *http.Request) {
				start := time.Now()
				got, _ := io.ReadAll(q.Body)
				fmt.Fprintln(w, max(q.ContentLength, 0), q.TransferEncoding, string(got) == body, time.Since(start))
			})

			w := r.connect()
			w.send("POST / HTTP/1.1|Host: a|Transfer-Encoding: chunked|Trailer: Sum||")

			for rest := body; rest != ""; rest = rest[min(len(rest), 70_000):] {
				time.Sleep(50 * time.Second)
				w.send(fmt.Sprintf("%x|%.70000s|", min(len(rest), 70_000), rest))
			}

			w.send("0|Sum: 1||")
			r.check("server", w.reply("POST").body, fmt.Sprintln(size, "[] true 0s"))
			r.check("retries", (<-r.records).Retries, 1)
			r.checkBuffersAreFree()
		})
	}

	const tooLarge = "buffer the request's body: no room: the body is above 32768 bytes, which is half of buffer_disk"
	for _, row := range []struct{ name, folder, request, want string }{
		{"announced as too large", "", "Content-Length: 32769|Expect: 100-continue||", "507 " + tooLarge},
		{"too many chunks", "", "Transfer-Encoding: chunked||30d40|" + download[:200_000] + "|0||", "507 " + tooLarge},
		{"no folder", "/missing", "Transfer-Encoding: chunked||30d40|" + download[:200_000] + "|0||", "507 buffer the request's body: open /missing/"},
		{"silent", "", "Content-Length: 30000||" + download[:20_000], "408 "},
	} {
		inMemory(t, row.name, func(r *rig) {
			r.site.Default.Transfer.BufferRequests = new(true)
			r.config.Buffers = model.Buffers{Disk: 64 << 10, Folder: row.folder}
			r.addRawServer(func(*wire) { r.Error("the server was asked") })
			got := fmt.Sprint(r.send("POST / HTTP/1.1|Host: a|"+row.request).status, " ", (<-r.records).Err)
			r.check("result", got[:min(len(got), len(row.want))], row.want)
			r.checkBuffersAreFree()
		})
	}

	inMemory(t, "a form needs no buffer", func(r *rig) {
		r.site.Default.Transfer.BufferRequests = new(true)
		r.config.Buffers = model.Buffers{Memory: 1, Folder: "/missing"}
		r.addMirror()
		r.check("status", r.send("POST / HTTP/1.1|Host: a|Content-Length: 16384||"+download[:16384]).status, 200)
	})
}

// addDownloads adds a server that takes one request at a time. Its response has the headers that the query names.
func (r *rig) addDownloads() {
	r.addServer(func(w http.ResponseWriter, q *http.Request) {
		for name, values := range q.URL.Query() {
			w.Header()[name] = values
		}

		if q.URL.Path == "/file" {
			fmt.Fprint(w, download)
			w.Header().Set(http.TrailerPrefix+"Sum", "1")
		}
	})

	r.pool.Servers[0].MaxConn = 1
}

func TestReadAhead(t *testing.T) {
	for _, row := range []struct {
		name, query string
		change      func(*rig)
		page        int // the status of a second request while the first client reads nothing
	}{
		{"chunks", "", func(*rig) {}, 200},
		{"a length", "Content-Length=400000", func(*rig) {}, 200},
		{"through the cache", "", func(r *rig) { r.site.Default.Cache = &model.Cache{} }, 200},
		{"without memory", "", func(r *rig) { r.config.Buffers.Memory = 1 }, 200},
		{"turned off", "", func(r *rig) { r.site.Default.Transfer.BufferResponses = new(false) }, 503},
		{"turned off by the server", "X-Accel-Buffering=no", func(*rig) {}, 503},
		{"a full buffer", "", func(r *rig) { r.config.Buffers.Disk = 512 << 10 }, 503},
		{"no buffer at all", "", func(r *rig) { r.config.Buffers = model.Buffers{Memory: 1, Folder: "/missing"} }, 503},
	} {
		bothProtocols(t, row.name, func(r *rig) {
			r.addDownloads()
			row.change(r)
			w := r.connect()
			w.send("GET /file?" + row.query + " HTTP/1.1|Host: a||")
			time.Sleep(10 * time.Millisecond)
			r.check("a page meanwhile", r.get("/").status, row.page)

			got := w.reply("GET")
			r.check("the body is whole", got.body == download && got.err == nil, true)
			if row.query == "" {
				r.check("trailer", got.trailer.Get("Sum"), "1")
			}

			r.checkBuffersAreFree()
		})
	}

	inMemory(t, "the connection serves others meanwhile", func(r *rig) {
		var conns atomic.Int32
		r.addRawServer(func(w *wire) {
			for conns.Add(1); w.head() != ""; {
				w.send("HTTP/1.1 200 OK|Content-Length: 400000||" + download)
			}
		})

		slow := r.connect()
		slow.send(get)
		time.Sleep(10 * time.Millisecond)

		other := r.connect()
		other.send(get)
		synctest.Wait()
		slow.Close() // must not end what is the other's connection by then
		r.check("the body is whole", other.reply("GET").body == download, true)
		r.check("connections", conns.Load(), int32(1))
		r.checkBuffersAreFree()
	})

	for pause, ahead := range map[time.Duration]bool{allowedWrite: false, 3 * allowedWrite: true} {
		inMemory(t, fmt.Sprint("a client that takes 32K in ", pause), func(r *rig) {
			r.addDownloads()
			w := r.connect()
			w.send("GET /file HTTP/1.1|Host: a||")

			for range 8 {
				time.Sleep(pause)
				_, err := io.ReadFull(w.Conn, make([]byte, copySize))
				r.must(err)
			}

			memory, disk := r.handler.buffers.Used()
			r.check("it is read ahead", memory+disk > 0, ahead)
		})
	}

	inMemory(t, "a full buffer keeps the server moving", func(r *rig) {
		r.config.Buffers.Disk = 1 << 20
		var sent atomic.Int64
		r.addRawServer(func(w *wire) {
			w.head()
			for w.send("HTTP/1.1 200 OK||"); ; sent.Add(1) {
				if _, err := w.Write(make([]byte, copySize)); err != nil {
					return
				}
			}
		})

		w := r.connect()
		w.send(get)

		for range 5 {
			time.Sleep(time.Second)
			before := sent.Load()
			_, _ = w.in.Discard(3 * copySize)
			synctest.Wait()
			r.check("the server went on", sent.Load() > before, true)
		}
	})

	inMemory(t, "a fault of the folder is logged once", func(r *rig) {
		r.config.Buffers.Folder = "/missing"
		r.addDownloads()
		w := r.connect()
		var log bytes.Buffer
		r.handler.options.Log = slog.New(slog.NewTextHandler(&log, nil))
		w.send("GET /file HTTP/1.1|Host: a||")
		time.Sleep(time.Second)
		w.reply("GET")
		<-r.records
		r.check("lines", strings.Count(log.String(), "check buffer_folder"), 1)
	})
}

func TestReadAheadOfAStream(t *testing.T) {
	// begin returns a body that has been read ahead. The server goes on with then after 10 s.
	begin := func(r *rig, then func(http.ResponseWriter, *http.Request)) (*wire, io.Reader) {
		r.addServer(func(w http.ResponseWriter, q *http.Request) {
			fmt.Fprint(w, download)
			flush(w)
			time.Sleep(10 * time.Second)
			then(w, q)
		})

		w := r.connect()
		w.send(get)
		time.Sleep(time.Second)

		response, err := http.ReadResponse(w.in, nil)
		r.must(err)
		return w, response.Body
	}

	bothProtocols(t, "events stay live", func(r *rig) {
		start := time.Now()
		w, body := begin(r, func(w http.ResponseWriter, q *http.Request) {
			fmt.Fprint(w, "x")
			flush(w)
			<-q.Context().Done()
		})

		_, err := io.CopyN(io.Discard, body, int64(len(download)+1))
		r.must(err)
		r.check("the event came after", time.Since(start).Round(time.Second), 10*time.Second)
		w.Close()
		r.check("the request ended after", (<-r.records).Total.Round(time.Second), 10*time.Second)
		r.checkBuffersAreFree()
	})

	bothProtocols(t, "a cut comes after all that has arrived", func(r *rig) {
		_, body := begin(r, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
		time.Sleep(20 * time.Second)
		got, err := io.ReadAll(body)
		r.check("result", fmt.Sprint(string(got) == download, err), "true unexpected EOF")
	})

	bothProtocols(t, "a client that times out ends the reading", func(r *rig) {
		r.site.Default.Transfer.ClientWrite = 5 * time.Second
		begin(r, func(http.ResponseWriter, *http.Request) {})
		r.check("ended before the server went on", (<-r.records).Total < 10*time.Second, true)
		r.checkBuffersAreFree()
	})
}

// A splice that blocks could not be read ahead of.
func TestReadAheadBesideSplice(t *testing.T) {
	const copies = 25 // more than the sockets hold
	r := newRig(t, true)
	r.config.Buffers.Disk = 1 << 30

	r.addRawServer(func(w *wire) {
		for head := w.head(); head != ""; head = w.head() {
			w.send(fmt.Sprintf("HTTP/1.1 200 OK|Content-Length: %d||", copies*len(download)))
			for i := 0; i < copies && strings.HasPrefix(head, "GET"); i++ {
				_, _ = io.WriteString(w, download)
			}
		}
	})

	r.pool.Servers[0].MaxConn = 1
	r.pool.Queue = 1
	r.pool.QueueTimeout = 30 * time.Second

	w := r.connect()
	w.send(get)
	w.head()
	r.check("a page meanwhile", r.send("HEAD / HTTP/1.1|Host: a||").status, 200)

	part := make([]byte, len(download))
	for range copies {
		_, err := io.ReadFull(w.in, part)
		r.must(err)
		r.check("the part is right", string(part) == download, true)
	}
}
