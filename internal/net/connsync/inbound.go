package connsync

import (
	"bytes"
	"errors"
	"net/netip"
	"os"
	"time"
)

type inbound struct {
	from netip.AddrPort
	b    []byte
}

const (
	maxBatch = 2 * burstSize // datagrams
	// A datagram of more bytes is probably full, and so part of a burst.
	burstDatagram = 1024
)

// receiveLoop reads datagrams from the socket and sends them to a channel, until the socket is closed or its interface
// disappears.
//
// Waking the goroutines behind the channel costs more than a datagram's connections. So it sends
// all datagrams that wait as one batch, and lets the rest of a burst gather in the socket.
func receiveLoop(c transport, incoming chan<- []inbound, closing <-chan struct{}) error {
	buffer := make([]byte, maxPayload)
	var batch []inbound
	for {
		size, from, err := c.Receive(buffer)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			if err := c.Check(); err != nil {
				return err
			}
			continue
		case err != nil:
			return err
		}

		batch = append(batch, inbound{from, bytes.Clone(buffer[:size])})
		more := c.Pending()
		if more && len(batch) < maxBatch {
			continue
		}

		select {
		case incoming <- batch:
			batch = nil
		case <-closing:
			return nil
		}

		if !more && size > burstDatagram {
			select {
			case <-time.After(burstPause):
			case <-closing:
				return nil
			}
		}
	}
}
