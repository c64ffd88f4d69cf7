package marked

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"sync"
)

// An http2 sends a batch at once, on connections that all workers share.
type http2 struct {
	endpoint
	transport *http.Transport
}

func newHTTP2(e endpoint) http2 {
	t := &http.Transport{
		Protocols:          new(http.Protocols),
		TLSClientConfig:    tlsConfig(),
		DisableCompression: true,
		// Large downloads then need window updates.
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 256 << 10},
	}

	t.Protocols.SetHTTP2(true)
	t.Protocols.SetUnencryptedHTTP2(true)
	return http2{e, t}
}

func (c http2) send(batch []mark) error {
	failures := make([]error, len(batch))

	var streams sync.WaitGroup
	for i, m := range batch {
		streams.Go(func() {
			if err := c.stream(m); err != nil {
				failures[i] = fmt.Errorf("%v: %w", m, err)
			}
		})
	}

	streams.Wait()
	return errors.Join(failures...)
}

func (c http2) stream(m mark) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		WroteRequest: func(httptrace.WroteRequestInfo) {
			if m.cancelsEarly() {
				cancel()
			}
		},
	})

	r, err := c.transport.RoundTrip(m.request(c.origin()).WithContext(ctx))
	if m.cancelsEarly() {
		return nil
	}
	if err != nil {
		return err
	}
	defer r.Body.Close()

	return m.judge(r)
}
