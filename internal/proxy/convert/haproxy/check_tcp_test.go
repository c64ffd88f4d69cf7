package haproxy

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestOldHelloIsWellFormed(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()

	parsed := make(chan bool, 1)
	config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		parsed <- true
		return nil, nil
	}}
	go func() { _ = tls.Server(server, config).Handshake() }() // it refuses the version

	must.Get(io.WriteString(client, oldHello))
	record := must.Get(bufio.NewReader(client).ReadByte())

	const alert = 0x15
	if record != alert || len(parsed) == 0 {
		t.Errorf("got a record of type %#x after %d hellos, want an alert after one", record, len(parsed))
	}
}
