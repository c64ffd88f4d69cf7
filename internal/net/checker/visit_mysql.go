package checker

import (
	"errors"
	"net"
	"os"
	"time"
)

// Errors of MySQL and MariaDB that a visit may get.
const (
	MySQLTooManyConnections = 1040
	MySQLHostBlocked        = 1129 // after max_connect_errors
	MySQLHostNotAllowed     = 1130 // no account is for the client's address
)

// leastMySQLTimeout keeps a visit from giving up while a healthy server's greeting is on its way.
const leastMySQLTimeout = time.Second

// visitMySQL passes if the server greets, and has room for the connection.
//
// The server blocks an address after 100 handshakes that broke off. Only a successful login resets that count, and a
// sender may be a web server that needs the database. So every way out of this function avoids a broken handshake.
func (v *Visit) visitMySQL(wire *visitConn) Progress {
	began := time.Now()
	r := limitReader(wire)

	err := readGreeting(r)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		abandonMySQL(wire.Conn, v.Timeout)
	}
	if err != nil {
		return judge(err)
	}

	// A busy server gets all the time that is left, where other steps get one timeout.
	wire.deadline = began.Add(v.Limit())

	if finishHandshake(wire, r) == MySQLTooManyConnections {
		return Progress{Stage: WrongStatus, Status: MySQLTooManyConnections}
	}

	return Progress{Stage: Passed}
}

// abandonMySQL prepares to close a connection that has got no greeting.
func abandonMySQL(conn net.Conn, timeout time.Duration) {
	// If the greeting was lost, the server waits for a login.
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_ = writeLogin(conn)

	// If the server hangs, it will accept the connection later. After a reset it can't look up our address, so it
	// blames nobody.
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
}
