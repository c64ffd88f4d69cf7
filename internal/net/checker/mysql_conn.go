package checker

import (
	"net"
	"sync"
)

// A mysqlConn is the connection that the MySQL driver uses. If the driver gives up after the greeting, for example
// because the server has no TLS, Close finishes the handshake.
type mysqlConn struct {
	net.Conn
	check *Check

	mu      sync.Mutex // protects greeted
	greeted bool       // the greeting has arrived, and the driver has not replied
}

func (m *mysqlConn) Read(p []byte) (int, error) {
	n, err := m.Conn.Read(p)
	if n > 4 && p[4] == mysqlVersion {
		m.setGreeted(true)
	}
	return n, err
}

func (m *mysqlConn) Write(p []byte) (int, error) {
	m.setGreeted(false)
	return m.Conn.Write(p)
}

func (m *mysqlConn) setGreeted(yes bool) (was bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	was = m.greeted
	m.greeted = yes
	return was
}

func (m *mysqlConn) Close() error {
	if m.setGreeted(false) {
		stream := &timeoutConn{m.Conn, m.check}
		_, _ = finishHandshake(stream, limitReader(stream))
	}
	return m.Conn.Close()
}
