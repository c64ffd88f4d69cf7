package mariadb

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"sync"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// unlock is the COM_QUERY with which mariadb-backup lets the site commit again.
const unlock = "\x03BACKUP STAGE END"

// relay proxies mariadb-backup's connections to the server, and calls locked just before it forwards the unlock query.
// At that point the backup is complete and commits are still blocked. mariadb-backup has no hook for that moment.
func relay(ctx context.Context, listen string, server sqlconn.Login, locked func()) (stop func(), err error) {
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
			group.Go(func() { relayOne(ctx, client, server, locked) })
		}
	})

	return func() {
		l.Close()
		cancel()
		group.Wait()
	}, nil
}

// relayOne proxies one connection. It reports no errors: mariadb-backup does, when its connection closes.
func relayOne(ctx context.Context, client net.Conn, to sqlconn.Login, locked func()) {
	defer client.Close()

	plain, err := net.Dial(to.Network, to.Address)
	if err != nil {
		return
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { plain.Close() })()

	server, err := relayGreeting(client, plain, to.Network == "tcp")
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
		if string(packet[4:]) == unlock {
			locked()
		}

		if _, err := server.Write(packet); err != nil {
			return
		}
	}
}

// readPacket returns a packet with its header: three bytes of length, and a sequence number.
func readPacket(r io.Reader) ([]byte, error) {
	packet := make([]byte, 4)
	if _, err := io.ReadFull(r, packet); err != nil {
		return nil, err
	}

	packet = append(packet, make([]byte, int(packet[0])|int(packet[1])<<8|int(packet[2])<<16)...)
	_, err := io.ReadFull(r, packet[4:])
	return packet, err
}

// socketIn returns a path for a socket in an open folder. It fits the limit of 107 bytes however deep the folder is.
func socketIn(folder *os.File, name string) string {
	return fmt.Sprintf("/proc/%d/fd/%d/%s", os.Getpid(), folder.Fd(), name)
}
