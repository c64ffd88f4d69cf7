package mariadb

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// comQuery begins a packet that has a statement.
const comQuery = "\x03"

// A queryFunc takes a statement with the CONNECTION_ID of its session.
type queryFunc func(session uint64, query string)

// relay proxies mariadb-backup's connections to the server, and calls onQuery just before it forwards a statement.
// mariadb-backup has no hook for the moments at which it locks and unlocks the server.
func relay(ctx context.Context, listen string, server sqlconn.Login, onQuery queryFunc) (stop func(), err error) {
	l, err := net.Listen("unix", listen)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	group.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			group.Go(func() { relayOne(ctx, client, server, onQuery) })
		}
	})

	return func() {
		l.Close()
		cancel()
		group.Wait()
	}, nil
}

// relayOne proxies one connection. It reports no errors: mariadb-backup does, when its connection closes.
func relayOne(ctx context.Context, client net.Conn, to sqlconn.Login, onQuery queryFunc) {
	defer client.Close()

	plain, err := net.Dial(to.Network, to.Address)
	if err != nil {
		return
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { plain.Close() })()

	greeting, err := readPacket(plain)
	if err != nil {
		return
	}
	session := connectionID(greeting[headerSize:])

	server, err := relayGreeting(client, plain, greeting, to.Network == "tcp")
	if err != nil {
		return
	}

	go func() {
		_, _ = io.Copy(client, server)
		client.Close()
	}()

	for {
		packet, err := readPacket(client)
		if err != nil {
			return
		}
		if query, is := strings.CutPrefix(string(packet[headerSize:]), comQuery); is {
			onQuery(session, query)
		}

		if _, err := server.Write(packet); err != nil {
			return
		}
	}
}

// connectionID returns the number that follows the version in a server's greeting.
func connectionID(greeting []byte) uint64 {
	_, rest, _ := bytes.Cut(greeting, []byte{0})
	if len(rest) < 4 {
		return 0
	}
	return uint64(binary.LittleEndian.Uint32(rest))
}

// readPacket returns a packet with its header: three bytes of length, and a sequence number.
func readPacket(r io.Reader) ([]byte, error) {
	packet := make([]byte, headerSize)
	if _, err := io.ReadFull(r, packet); err != nil {
		return nil, err
	}

	packet = append(packet, make([]byte, int(packet[0])|int(packet[1])<<8|int(packet[2])<<16)...)
	_, err := io.ReadFull(r, packet[headerSize:])
	return packet, err
}

// socketIn returns a path for a socket in an open folder. It fits the limit of 107 bytes however deep the folder is.
func socketIn(folder *os.File, name string) string {
	return fmt.Sprintf("/proc/%d/fd/%d/%s", os.Getpid(), folder.Fd(), name)
}
