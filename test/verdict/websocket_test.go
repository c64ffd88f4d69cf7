package verdict

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/websocket"

	"github.com/drover-lvs/drover/test/must"
)

// A socketMessage is a question as a WebSocket carries it.
type socketMessage struct {
	Down   int
	Hold   time.Duration
	Filler string
}

type webSocketDialog struct{ *websocket.Conn }

func greetWebSocket(socket net.Conn) (dialog, error) {
	config := must.Get(websocket.NewConfig("ws://"+siteName+"/socket", "http://"+siteName))
	conn, err := websocket.NewClient(config, socket)
	if err != nil {
		return nil, failure("upgrade", err)
	}

	return webSocketDialog{conn}, nil
}

func (w webSocketDialog) ask(q question) error {
	if err := websocket.JSON.Send(w.Conn, socketMessage{q.down, q.hold, filler[:q.up]}); err != nil {
		return failure("send", err)
	}

	var answer string
	if err := websocket.Message.Receive(w.Conn, &answer); err != nil {
		return failure("answer", err)
	}
	if len(answer) != q.down {
		return fmt.Errorf("answer of %d bytes", len(answer))
	}

	return nil
}

// upgrade turns a connection into a WebSocket, and serves that until it ends.
func (r *rig) upgrade(e exchange, request *http.Request) {
	if e.application().Does == RefusesUpgrade {
		respond(e, http.StatusBadRequest, 150)
		return
	}

	server := websocket.Server{Handler: func(conn *websocket.Conn) { r.serveWebSocket(conn, e.application) }}
	server.ServeHTTP(hijacker{exchange: e}, request)
}

func (r *rig) serveWebSocket(conn *websocket.Conn, application func() Application) {
	for answered := 0; ; answered++ {
		var m socketMessage
		if err := websocket.JSON.Receive(conn, &m); err != nil {
			return
		}
		if application().Does == CutsOff && answered > 0 {
			return // without a close frame
		}

		r.pause(m.Hold)
		if err := websocket.Message.Send(conn, filler[:m.Down]); err != nil {
			return
		}
	}
}

// A hijacker hands a connection to package websocket, which calls only Hijack.
type hijacker struct {
	http.ResponseWriter

	exchange exchange
}

func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.exchange, bufio.NewReadWriter(h.exchange.requests, bufio.NewWriter(h.exchange)), nil
}
