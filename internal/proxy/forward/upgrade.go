package forward

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/http1"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// upgradeOf returns the protocols that a request may switch to (RFC 9110, Section 7.8). It returns ""
// if a protocol carries further HTTP requests, because these requests would pass no guard.
func upgradeOf(r *message.Request) string {
	// A body in chunks may have come with a length too, and a proxy in front would disagree about its end.
	if r.Version != message.HTTP11 || r.ContentLength < 0 || !r.Header.HasToken("Connection", "upgrade") {
		return ""
	}

	protocols := r.Header.Join("Upgrade", ", ")
	isSeparator := func(c rune) bool { return !httpguts.IsTokenRune(c) }
	for _, word := range strings.FieldsFunc(strings.ToLower(protocols), isSeparator) {
		if strings.HasPrefix(word, "h2") || word == "http" || word == "tls" {
			return ""
		}
	}

	return protocols
}

// tunnel passes on a 101 response, and then copies in both directions until the connections end.
func (x *exchange) tunnel(conn *http1.Conn, reason message.Reason) error {
	h := x.out.Header()
	protocol := h.Get("Upgrade")
	requested := x.upgrade != "" && protocol != "" && httpguts.HeaderValuesContainsToken([]string{x.upgrade}, protocol)
	if !requested {
		return fmt.Errorf("the server switched to %.40q, which the client did not ask for", protocol)
	}

	// The new protocol begins after the request's body.
	x.in.awaitUpload()
	if ended, err := x.in.state(); !ended {
		return cmp.Or(err, errors.New("the server switched protocols, and did not take the request's body"))
	}

	x.handler.tunnels.Add(1)
	defer x.handler.tunnels.Add(-1)

	// Only an HTTP/1.1 client can upgrade, and each such client is a Hijacker.
	client, fromClient, err := x.out.client.(message.Hijacker).Hijack()
	if err != nil {
		return err
	}
	defer client.Close()

	x.Status = http.StatusSwitchingProtocols
	x.out.hijacked = true
	server, fromServer := conn.Hijack()

	dropHopByHop(h)
	x.readServerHeader(h)
	x.hideAccel(h)
	x.out.edit(h, http.StatusSwitchingProtocols)
	h.Del("Content-Length")
	h.Update(message.Header{{Name: "Connection", Value: "Upgrade"}, {Name: "Upgrade", Value: protocol}})

	head := []byte("HTTP/1.1 101 " + reason.For(x.Status) + "\r\n")
	for _, f := range *h {
		head = appendField(head, f.Spelled(), f.Value)
	}
	head = append(head, "\r\n"...)
	head = append(head, fromServer...)

	in, out := x.runTunnel(client, server, head, fromClient, func() {
		conn.Abort()
		client.Close()
	})

	x.BytesIn = int64(len(fromClient)) + in
	x.BytesOut = int64(len(fromServer)) + out
	return nil
}
