package checker

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"
)

// Values of MySQL's connection phase (dev.mysql.com, "Connection Phase Packets").
const (
	mysqlCapabilities = 0x00000001 | 0x00000200 | 0x00008000 | 0x00080000 // LONG_PASSWORD PROTOCOL_41 SECURE_CONNECTION PLUGIN_AUTH
	mysqlCharset      = 33                                                // utf8
	mysqlVersion      = 10                                                // protocol version, the first byte of a greeting
	mysqlQuit         = 0x01
	maxMySQLPacket    = 64 << 10 // bytes; packets of the connection phase are short
)

// The first bytes of the server's answers to a login.
const (
	mysqlOK     = 0x00
	mysqlSwitch = 0xfe // to another authentication plugin
	mysqlError  = 0xff
)

// mysqlProbeUser is the user name that a check without a login sends. The account need not exist.
const mysqlProbeUser = "drover_check"

// errFull does not fail a check. Taking a full server out would cut off the clients that it serves, and fill the others.
var errFull = errors.New("the server answers the login with: Too many connections")

// greetMySQL probes a server without credentials. It passes if the first packet is a greeting of protocol version 10.
// It returns errFull if the server then has no room for the connection.
func greetMySQL(ctx context.Context, c *Check) error {
	conn, err := c.dial(ctx, "tcp")
	if err != nil {
		return err
	}

	stream, release := c.converse(ctx, conn)
	defer release()

	r := limitReader(stream)
	err = readGreeting(r)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		abandonMySQL(conn, c.Timing.Timeout)
	}
	if err != nil {
		return c.explain(err)
	}

	// The greeting has arrived, so the check passes whatever follows.
	if refusal, _ := finishHandshake(stream, r); refusal == MySQLTooManyConnections {
		return errFull
	}

	return nil
}

// readGreeting reads the server's first packet, which is a greeting or a refusal.
func readGreeting(r *bufio.Reader) error {
	first, err := r.Peek(5)
	if err != nil {
		return err
	}

	refused := first[4] == mysqlError
	if !refused && first[4] != mysqlVersion {
		return errors.New("the answer is not MySQL")
	}

	_, greeting, err := readMySQL(r)
	if refused {
		text := string(greeting[min(len(greeting), 3):min(len(greeting), 512)])
		text = strings.TrimFunc(text, func(r rune) bool { return r < ' ' })
		return refusalError{errorNumber(greeting), "the server refuses: " + text}
	}

	return err
}

// errorNumber returns the number in an error packet, or 0 if the packet is too short.
func errorNumber(packet []byte) int {
	if len(packet) < 3 {
		return 0
	}
	return int(binary.LittleEndian.Uint16(packet[1:]))
}

// finishHandshake attempts a login, so that the connection ends cleanly. MySQL and MariaDB count a disconnect after the
// greeting as a handshake error, and block the host after max_connect_errors of them (100). A refused login doesn't
// count. They treat an unknown user like a known one, so they may ask for any authentication plugin.
//
// It returns the number of the error with which the server has refused the login, or 0. It fails if the server leaves
// the login unanswered.
func finishHandshake(stream io.Writer, r *bufio.Reader) (refusal int, err error) {
	if err := writeLogin(stream); err != nil {
		return 0, err
	}

	for range 4 { // no authentication plugin has more steps
		number, answer, err := readMySQL(r)
		if err != nil {
			return 0, err
		}

		switch answer[0] {
		case mysqlError: // refused, as expected
			return errorNumber(answer), nil
		case mysqlOK: // the account exists, or the server accepts any user
			_ = writeMySQL(stream, 0, []byte{mysqlQuit})
			return 0, nil
		case mysqlSwitch:
			plugin, _, _ := strings.Cut(string(answer[1:]), "\x00")
			err = writeMySQL(stream, number+1, dummyCredentials[plugin])
		default:
			err = writeMySQL(stream, number+1, nil)
		}

		if err != nil {
			return 0, err
		}
	}

	return 0, nil
}

// abandonMySQL prepares to close a connection that has got no greeting.
func abandonMySQL(conn net.Conn, timeout time.Duration) {
	// If the greeting was lost, the server waits for a login.
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_ = writeLogin(conn)

	// If the server hangs, it will accept the connection later. After a reset it can't look up our address, so it
	// counts no error against that address.
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
}

// writeLogin logs in as mysqlProbeUser, without a password. It needs nothing from the greeting.
func writeLogin(stream io.Writer) error {
	login := binary.LittleEndian.AppendUint32(nil, mysqlCapabilities)
	login = binary.LittleEndian.AppendUint32(login, maxMySQLPacket)
	login = append(append(login, mysqlCharset), make([]byte, 23)...)
	login = append(login, mysqlProbeUser+"\x00\x00mysql_native_password\x00"...)
	return writeMySQL(stream, 1, login)
}

// dummyCredentials maps a MySQL authentication plugin to a login response that the server counts as
// a wrong password, and not as a broken handshake. For all other plugins an empty response does
// that.
var dummyCredentials = map[string][]byte{
	"client_ed25519": make([]byte, 64), // a signature
	"parsec":         {0},              // stands for an empty response
}

// readMySQL reads one packet: a 3-byte length, a sequence number, and a payload of at least one byte.
func readMySQL(r *bufio.Reader) (number byte, payload []byte, err error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}

	n := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
	if n == 0 || n > maxMySQLPacket {
		return 0, nil, fmt.Errorf("a packet of %d bytes", n)
	}

	payload = make([]byte, n)
	got, err := io.ReadFull(r, payload)
	return head[3], payload[:got], err
}

func writeMySQL(w io.Writer, number byte, payload []byte) error {
	n := len(payload)
	_, err := w.Write(append([]byte{byte(n), byte(n >> 8), byte(n >> 16), number}, payload...))
	return err
}
