package verdict

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// startHook receives a director's messages, in that director's own namespace.
func (r *rig) startHook(node string) error {
	var listener net.Listener
	err := r.lab.Do(node, func() (err error) {
		listener, err = net.Listen("tcp4", fmt.Sprint("127.0.0.1:", hookPort))
		return err
	})
	if err != nil {
		return err
	}

	server := &http.Server{Handler: http.HandlerFunc(r.receive), ReadHeaderTimeout: timeout}
	r.closeAtEnd(server)
	r.tasks.Go(func() { _ = server.Serve(listener) }) // it ends when the server closes

	return nil
}

// receive records a message.
func (r *rig) receive(_ http.ResponseWriter, request *http.Request) {
	var m Message
	if err := json.NewDecoder(request.Body).Decode(&m); err != nil {
		m.Message = fmt.Sprint("unreadable: ", err)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	m.At = time.Since(r.began)
	r.Messages = append(r.Messages, m)
}

func TestReceive(t *testing.T) {
	r := &rig{began: time.Now()}
	for _, body := range []string{
		`{"director": "peer", "kind": "incident", "state": "OPENED", "message": "rs1 is down", "reason": "timeout", "incident":
			{"id": "a1", "level": "warning", "since": "2027-01-04T03:00:00Z", "problems": [{"code": "server_down", "level": "warning"}]}}`,
		``,
	} {
		r.receive(nil, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body)))
	}

	opened := Message{Director: "peer", Kind: "incident", State: "OPENED", Message: "rs1 is down"}
	opened.Incident.Problems = []Problem{{Code: "server_down", Level: "warning"}}

	want := []Message{opened, {Message: "unreadable: EOF"}}
	if diff := cmp.Diff(want, r.Messages, cmpopts.IgnoreFields(Message{}, "At")); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
