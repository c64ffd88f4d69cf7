package lab

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// The UDP port on which a lab's servers echo. Once `drover lab serve` listens, it writes readyWord
// to descriptor readyFD.
const (
	udpPort   = 53
	readyWord = "ready"
	readyFD   = 3
)

var tcpPorts = []int{80, 8080}

// ServerHeader is the HTTP response header in which a lab's server sends its name.
const ServerHeader = "X-Server"

// maxBytes bounds what /bytes/N sends.
const maxBytes = 1 << 30

// ServeCommand is the program behind `drover lab serve NAME [ADDRESS:PORT...]`: it serves until SIGTERM. The
// addresses replace the default TCP ports.
func ServeCommand(args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("%w: lab serve: expected one name", ErrConfig)
	}

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	return serve(ctx, args[0], args[1:], func() {
		var file syscall.Stat_t
		if syscall.Fstat(readyFD, &file) != nil || file.Mode&syscall.S_IFMT != syscall.S_IFIFO {
			return // started by hand: that descriptor is one of our own
		}

		readyPipe := os.NewFile(readyFD, "ready")
		_, _ = readyPipe.WriteString(readyWord) // lab up may have ended
		readyPipe.Close()
	})
}

// serve answers HTTP on addresses, or else on tcpPorts, and echoes UDP on udpPort, until ctx ends. An address with port
// 21 answers FTP. ready is called once everything listens.
func serve(ctx context.Context, name string, addresses []string, ready func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	server := &http.Server{Handler: Handler(name), ReadHeaderTimeout: 10 * time.Second}
	defer server.Close()

	if len(addresses) == 0 {
		for _, port := range tcpPorts {
			addresses = append(addresses, ":"+strconv.Itoa(port))
		}
	}

	for _, address := range addresses {
		network := "tcp"
		if strings.HasPrefix(address, "[") { // "[::]:80" must leave IPv4 alone
			network = "tcp6"
		}

		listener, err := net.Listen(network, address)
		if err != nil {
			return fmt.Errorf("serve HTTP: %w", err)
		}
		defer listener.Close()

		if listener.Addr().(*net.TCPAddr).Port == ftpPort {
			go func() { cancel(serveFTP(listener, name)) }()
			continue
		}

		go func() { cancel(server.Serve(listener)) }()
	}

	for _, listen := range []func() (echoSocket, error){listenEcho4, listenEcho6} {
		socket, err := listen()
		if errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL) {
			continue // a lab of one family
		}
		if err != nil {
			return fmt.Errorf("serve UDP: %w", err)
		}
		defer socket.Close()

		go func() { cancel(echo(socket, name)) }()
	}

	ready()
	<-ctx.Done()

	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		return cause
	}

	return nil
}

// Handler answers as a lab's server does:
//
//	GET /         its name, the client's address and the requested address, on one line
//	GET /bytes/N  N bytes, each its position modulo 251
//	POST /        the SHA-256 of what was sent, in hexadecimal, and its length
//	POST /slow    the bytes of /bytes, SlowPiece per SlowPause, until the request body ends
func Handler(name string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		local := r.Context().Value(http.LocalAddrContextKey)
		fmt.Fprintf(w, "%s: client %s, address %v\n", name, r.RemoteAddr, local)
	})

	mux.HandleFunc("GET /bytes/{n}", sendBytes)
	mux.HandleFunc("POST "+SlowPath, sendSlowly)

	mux.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		sum := sha256.New()
		n, err := io.Copy(sum, r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		fmt.Fprintf(w, "%x %d\n", sum.Sum(nil), n)
	})

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(ServerHeader, name)
		mux.ServeHTTP(w, r)
	})
}

func sendBytes(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.Atoi(r.PathValue("n"))
	if err != nil || n < 0 || n > maxBytes {
		http.Error(w, fmt.Sprintf("expected 0 to %d bytes", maxBytes), http.StatusBadRequest)
		return
	}

	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.Itoa(n))

	period := Pattern(0, patternPeriod*128)
	for n > 0 {
		sent, err := w.Write(period[:min(n, len(period))])
		if err != nil {
			return // the client left
		}
		n -= sent
	}
}

// patternPeriod is the period of Pattern in bytes. It is a prime, so that a lost or duplicated piece of a transfer
// shifts the bytes after it.
const patternPeriod = 251

// Pattern returns the n bytes that a download has at offset from.
func Pattern(from, n int) []byte {
	pattern := make([]byte, n)
	for i := range pattern {
		pattern[i] = byte((from + i) % patternPeriod)
	}
	return pattern
}
