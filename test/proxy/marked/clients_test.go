package marked

import (
	"crypto/tls"
	"net"
)

// batchSize is how many requests in a row belong to one client.
const batchSize = 8

// A client is a way to send requests. None repeats a request that the proxy may have read.
type client struct {
	name     string
	features feature
	send     func([]mark) error
}

// An endpoint is a listener of the proxy.
type endpoint struct{ scheme, address string }

var (
	plain   = endpoint{"http", host + ":80"}
	secure  = endpoint{"https", host + ":443"}
	tcpSite = endpoint{"http", host + ":81"} // it leads to plain
)

var clients = []client{
	{"HTTP/1.0", 0, http1{endpoint: plain, old: true}.send},
	{"HTTP/1.0 with TLS", 0, http1{endpoint: secure, old: true}.send},
	{"HTTP/1.1", chunks | upgrades, http1{endpoint: plain}.send},
	{"HTTP/1.1 with TLS", chunks | upgrades, http1{endpoint: secure}.send},
	{"HTTP/1.1 through a TCP site", chunks | upgrades, http1{endpoint: tcpSite}.send},
	{"pipelined", chunks, http1{endpoint: plain, pipelines: true}.send},
	{"pipelined with TLS", chunks, http1{endpoint: secure, pipelines: true}.send},
	{"HTTP/2", chunks, newHTTP2(plain).send},
	{"HTTP/2 with TLS", chunks, newHTTP2(secure).send},
}

// clientOf returns the client that sends a request.
func clientOf(id int64) client {
	return clients[random(forClient, id/batchSize).IntN(len(clients))]
}

// batchFrom returns the requests of the batch that begins with an ID.
func batchFrom(first int64) (batch []mark) {
	for id := first; id < min(first+batchSize, *requests); id++ {
		batch = append(batch, markOf(id))
	}
	return batch
}

func (e endpoint) origin() string { return e.scheme + "://" + e.address }

func (e endpoint) dial() (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", e.address, timeout)
	if err == nil && e.scheme == "https" {
		conn = tls.Client(conn, tlsConfig())
	}
	return conn, err
}

// tlsConfig chooses the cheapest handshake.
func tlsConfig() *tls.Config {
	return &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}
}
