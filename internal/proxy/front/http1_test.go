package front

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestHTTP1(t *testing.T) {
	const (
		ok      = "200 OK|Content-Length: 2||ok"
		lastOK  = "200 OK|Content-Length: 2|Connection: close||ok"
		expects = " HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n"
	)

	get := func(target string) string { return "GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n" }

	// A step is bytes to send, the second to wait for, or an action.
	type steps []any
	leave := func(r *rig) { r.Close() }
	shutdown := func(r *rig) { r.server.Shutdown() }
	closeAll := func(r *rig) { r.server.Close() }
	for name, row := range map[string]struct {
		client steps
		want   []string
	}{
		"silence":                           {nil, []string{"10 end"}},
		"the first head counts from accept": {steps{4, "GET / HT", 9, "TP/1.1\r\n"}, []string{"10 end"}},
		"a later head counts from its start": {
			steps{get("/"), 70, "GET / HT", 79, "TP/1.1\r\n"}, []string{"0 " + ok, "80 end"},
		},
		"a body has no head's timeout": {
			steps{"POST /count HTTP/1.1\r\n", "Host: x\r\nContent-Length: 1\r\n\r\n", 100, "x"}, []string{"100 200 OK|Content-Length: 1||1", "175 end"},
		},
		"sleeps and wakes":    {steps{get("/"), get("/"), get("/"), 74, get("/")}, []string{"0 " + ok, "0 " + ok, "0 " + ok, "74 " + ok, "149 end"}},
		"idle after a wait":   {steps{get("/sleep?100")}, []string{"100 " + ok, "175 end"}},
		"line ends are idle":  {steps{"POST / HTTP/1.1\r\nHost: x\r\n\r\n", 70, "\r\n"}, []string{"0 " + ok, "75 end"}},
		"Shutdown while idle": {steps{get("/"), 5, shutdown}, []string{"0 " + ok, "5 end"}},
		"Shutdown while busy": {steps{get("/sleep?9"), 5, shutdown}, []string{"9 " + lastOK, "9 end"}},
		"Close":               {steps{get("/wait"), 5, closeAll}, []string{"5 end", "6 left"}},
		"100-continue": {
			steps{"POST /count" + expects, 5, "abc"}, []string{"0 100 Continue||", "5 200 OK|Content-Length: 1||3", "80 end"},
		},
		"an unwanted body":  {steps{"POST /" + expects}, []string{"0 " + lastOK, "0 end"}},
		"the client leaves": {steps{get("/wait"), 100, leave}, []string{"100 end", "101 left"}},
		"a line break":      {steps{get("/break")}, []string{"0 200 OK|Echo: a  Injected: b|Content-Length: 2||ok", "75 end"}},
		"a short body":      {steps{get("/length?3") + get("/")}, []string{"0 200 OK|Content-Length: 3||o", "0 end"}},
		"a long body":       {steps{get("/length?1") + get("/")}, []string{"0 200 OK|Content-Length: 1||o", "0 end"}},
		"a panic":           {steps{get("/panic") + get("/")}, []string{"0 end"}},
		"an abort":          {steps{get("/abort")}, []string{"0 200 OK|Transfer-Encoding: chunked||1|o|", "0 end"}},
	} {
		withRig(t, name, func(t *testing.T, r *rig) {
			client := func() {
				for _, step := range row.client {
					switch step := step.(type) {
					case string:
						_, _ = io.WriteString(r, step)
					case int:
						r.at(step)
					case func(*rig):
						step(r)
					}
				}
			}

			r.play(t, client, func() (string, error) {
				b := make([]byte, 1<<10)
				n, err := r.Read(b)
				return strings.NewReplacer("HTTP/1.1 ", "", "\r\n", "|").Replace(string(b[:n])), err
			}, row.want)
		})
	}

	withRig(t, "the client never reads", func(t *testing.T, r *rig) {
		_, _ = io.WriteString(r, get("/"))
		r.server.Wait()
		if time.Since(r.began) != 30*time.Second {
			t.Errorf("the connection has ended after %v, want 30s", time.Since(r.began))
		}
	})
}
