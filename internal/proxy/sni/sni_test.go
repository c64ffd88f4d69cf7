package sni

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func clientHello(name string) []byte {
	client, server := net.Pipe()
	defer server.Close()

	go func() { _ = tls.Client(client, &tls.Config{ServerName: name, NextProtos: []string{"h2"}}).Handshake() }()
	record := make([]byte, 16<<10)
	n, _ := server.Read(record)

	return record[:n]
}

// inRecords cuts a message into records of a size.
func inRecords(message []byte, size int) (records []byte) {
	for part := range slices.Chunk(message, size) {
		records = append(append(records, handshakeRecord, 3, 1, byte(len(part)>>8), byte(len(part))), part...)
	}
	return records
}

func TestRead(t *testing.T) {
	hello := clientHello("a.example")
	split := inRecords(hello[5:], 3)

	malformed := inRecords([]byte{1, 0, 0, 1, 0}, 5)
	endless := inRecords(append([]byte{1, 0, 255, 255}, make([]byte, 60_000)...), 1)
	early := append(slices.Clip(hello), "early data"...)
	named := func(read []byte) Hello { return Hello{read, "a.example", []string{"h2"}} }
	for name, c := range map[string]struct {
		send   []byte
		piece  int
		pause  time.Duration // after each piece
		leaves bool
		want   Hello
		err    error
	}{
		"whole":           {send: hello, piece: 1 << 20, want: named(hello)},
		"byte by byte":    {send: hello, piece: 1, want: named(hello)},
		"in many records": {send: split, piece: 100, want: named(split)},
		"with more bytes": {send: early, piece: 1 << 20, want: named(early)},
		"not TLS":         {send: []byte("x"), piece: 1, want: Hello{Bytes: []byte("x")}},
		"malformed":       {send: malformed, piece: 99, want: Hello{Bytes: malformed}},
		"endless":         {send: endless, piece: 999, want: Hello{Bytes: endless[:maxBytes]}},
		"silent":          {piece: 1},
		"gone":            {piece: 1, leaves: true, err: io.EOF},
		"too slow":        {send: hello, piece: 10, pause: 600 * time.Millisecond, want: Hello{Bytes: hello[:20]}, err: os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				go func() {
					for piece := range slices.Chunk(c.send, c.piece) {
						if _, err := client.Write(piece); err != nil {
							return
						}
						time.Sleep(c.pause)
					}

					if c.leaves {
						client.Close()
					}
				}()

				got, err := Read(server, time.Second)
				if !cmp.Equal(err, c.err, cmpopts.EquateErrors()) {
					t.Errorf("got the error %v, want %v", err, c.err)
				}
				if diff := cmp.Diff(c.want, got, cmp.Comparer(bytes.Equal)); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}

				server.Close()
				time.Sleep(time.Second)
			})
		})
	}
}
