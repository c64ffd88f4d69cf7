package mariadb

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
)

// The relay must read mariadb-backup's statements, so that program gets no TLS. But at the admin port, a server with
// require_secure_transport takes nothing else. The packets are in MariaDB's documentation, "Connecting".

const (
	headerSize     = 4
	sequenceByte   = 3    // in the header
	sslFlag        = 0x08 // CLIENT_SSL, in the second byte of the capabilities
	sslRequestSize = 32   // an SSL request is the start of the client's response
)

// relayGreeting passes the server's greeting on, and returns the connection for all that follows. With encrypt, that
// connection has TLS if the server offers it.
func relayGreeting(client, server net.Conn, greeting []byte, encrypt bool) (net.Conn, error) {
	offered := hideTLS(greeting[headerSize:])
	if _, err := client.Write(greeting); err != nil || !offered || !encrypt {
		return server, err
	}

	response, err := readPacket(client)
	if err != nil || len(response) < headerSize+sslRequestSize {
		return nil, io.ErrUnexpectedEOF
	}
	response[headerSize+1] |= sslFlag

	request := append([]byte{sslRequestSize, 0, 0, 1}, response[headerSize:][:sslRequestSize]...)
	if _, err := server.Write(request); err != nil {
		return nil, err
	}

	// The server is on this machine, and Drover's other sessions check no certificate either.
	encrypted := tls.Client(server, &tls.Config{InsecureSkipVerify: true})
	return encrypted, relayLogin(client, encrypted, response)
}

// relayLogin passes the packets of a login on. The SSL request has put the server's sequence numbers ahead by one.
func relayLogin(client, server net.Conn, response []byte) error {
	const okPacket, errorPacket = 0x00, 0xff

	for {
		response[sequenceByte]++
		if _, err := server.Write(response); err != nil {
			return err
		}

		answer, err := readPacket(server)
		if err != nil {
			return err
		}

		answer[sequenceByte]--
		isLast := len(answer) == headerSize || answer[headerSize] == okPacket || answer[headerSize] == errorPacket
		if _, err := client.Write(answer); err != nil || isLast {
			return err
		}

		if response, err = readPacket(client); err != nil {
			return err
		}
	}
}

// hideTLS clears CLIENT_SSL in a server's greeting, and reports whether it was set. Since 11.4, mariadb-backup takes up
// the offer in spite of --skip-ssl.
func hideTLS(greeting []byte) (offered bool) {
	const protocol = 10

	// After the version: its NUL, the connection's ID, eight bytes of the scramble, and a filler.
	version := bytes.IndexByte(greeting, 0)
	flags := version + 1 + 4 + 8 + 1
	if version <= 0 || greeting[0] != protocol || flags+1 >= len(greeting) {
		return false
	}

	offered = greeting[flags+1]&sslFlag != 0
	greeting[flags+1] &^= sslFlag
	return offered
}
