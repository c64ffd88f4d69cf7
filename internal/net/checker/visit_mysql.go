package checker

import (
	"errors"
	"os"
	"slices"
	"time"
)

// Errors of MySQL and MariaDB that a visit may get.
const (
	MySQLTooManyConnections = 1040
	MySQLHostBlocked        = 1129 // after max_connect_errors
	MySQLHostNotAllowed     = 1130 // no account is for the client's address
	MySQLOffline            = 3032 // offline_mode, with which Group Replication fences a member
)

// mysqlOutages are the errors with which a server refuses every login: it is full, is out of memory, is a node of Galera
// that is not ready, shuts down, can't start a thread, or is offline. Other errors concern only the visit's user.
var mysqlOutages = []int{MySQLTooManyConnections, 1041, 1047, 1053, 1135, MySQLOffline}

// leastMySQLTimeout keeps a visit from giving up while a healthy server's greeting is on its way.
const leastMySQLTimeout = time.Second

// visitMySQL passes if the server greets, and accepts or refuses a login as a working server does.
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

	refusal, err := finishHandshake(wire, r)
	if slices.Contains(mysqlOutages, refusal) {
		return Progress{Stage: WrongStatus, Status: refusal}
	}

	return judge(err)
}
