package load

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
)

// A Cause says why a request failed. The values are part of the JSON.
type Cause string

// The values of Cause.
const (
	Refused        Cause = "refused"
	Unreachable    Cause = "unreachable"
	ConnectTimeout Cause = "connect_timeout"
	Timeout        Cause = "timeout"
	Reset          Cause = "reset"
	Closed         Cause = "closed"
	TLS            Cause = "tls"
	Status4xx      Cause = "status_4xx"
	Status5xx      Cause = "status_5xx"
	NoPorts        Cause = "local_ports"
	NoFiles        Cause = "local_files"
	NotSent        Cause = "not_sent"
	Other          Cause = "other"
)

// Text describes the cause in plain words.
func (c Cause) Text() string {
	switch c {
	case Refused:
		return "connection refused"
	case Unreachable:
		return "no route to the host"
	case ConnectTimeout:
		return "timeout while connecting"
	case Timeout:
		return "timeout while waiting for the answer"
	case Reset:
		return "connection reset"
	case Closed:
		return "connection closed before the answer was complete"
	case TLS:
		return "TLS failed"
	case Status4xx:
		return "status 4xx: the server rejected the request"
	case Status5xx:
		return "status 5xx: the server failed"
	case NoPorts:
		return "this machine ran out of local ports"
	case NoFiles:
		return "this process ran out of file descriptors"
	case NotSent:
		return "not sent: it waited too long for its turn"
	}

	return "other error"
}

// slow reports whether the request failed by taking too long. Such a request counts for the latency. A quick failure
// does not, or a site that refuses everything would look fast.
func (c Cause) slow() bool { return c == ConnectTimeout || c == Timeout || c == NotSent }

func causeOfStatus(status int) Cause {
	switch {
	case status >= 500:
		return Status5xx
	case status >= 400:
		return Status4xx
	}

	return ""
}

// causeOf classifies an error. connected says whether the request had a connection, with its TLS handshake complete.
// detail is the error's text, where the cause alone says too little.
func causeOf(err error, connected bool) (cause Cause, detail string) {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	netError, _ := errors.AsType[net.Error](err)

	timeout := is(context.DeadlineExceeded) || netError != nil && netError.Timeout()
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case is(errNotSent):
		return NotSent, ""
	case is(syscall.EADDRNOTAVAIL, syscall.EADDRINUSE):
		return NoPorts, ""
	case is(syscall.EMFILE, syscall.ENFILE):
		return NoFiles, ""
	case is(syscall.ECONNREFUSED):
		return Refused, ""
	case is(syscall.EHOSTUNREACH, syscall.ENETUNREACH):
		return Unreachable, ""
	case is(syscall.ECONNRESET, syscall.EPIPE):
		return Reset, ""
	case timeout && connected:
		return Timeout, ""
	case timeout:
		return ConnectTimeout, ""
	case is(io.EOF, io.ErrUnexpectedEOF), strings.HasSuffix(err.Error(), "server closed idle connection"):
		return Closed, ""
	case notTLS:
		return TLS, "the server does not speak TLS on this port"
	case strings.Contains(err.Error(), "tls: "): // most errors of crypto/tls have no type
		_, detail, _ = strings.Cut(err.Error(), "tls: ")
		return TLS, detail
	}

	return Other, err.Error()
}
