package transfer

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// beginPost sends the header of a chunked POST request, and returns the writer for its body.
func (t *transfer) beginPost(path string) (io.WriteCloser, error) {
	if err := t.conn.SetDeadline(time.Now().Add(stallTimeout)); err != nil {
		return nil, err
	}
	_, err := fmt.Fprintf(t.conn, "POST %s HTTP/1.1\r\nHost: %v\r\nTransfer-Encoding: chunked\r\n\r\n", path, t.at)
	return httputil.NewChunkedWriter(t.conn), err
}

// finish ends the request's body (RFC 9112, Section 7.1).
func (t *transfer) finish(body io.Closer) error {
	err := body.Close()
	if err == nil {
		_, err = io.WriteString(t.conn, "\r\n")
	}
	return err
}

// download reads a slow download until t.end is closed and the server finishes, and then verifies the bytes. It calls
// started when data arrives.
func (s *Set) download(t *transfer, started func()) error {
	body, err := t.beginPost(lab.SlowPath)
	if err != nil {
		return err
	}

	response, err := http.ReadResponse(bufio.NewReader(t.conn), nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	go func() {
		select {
		case <-t.end:
			_ = t.finish(body) // if that fails, so does reading
		case <-t.finished:
		}
	}()

	sum := sha256.New()
	length := 0
	buffer := make([]byte, 4096)
	for {
		if err := t.conn.SetDeadline(time.Now().Add(stallTimeout)); err != nil {
			return err
		}

		n, err := response.Body.Read(buffer)
		sum.Write(buffer[:n])
		length += n

		if n > 0 {
			s.moves(t, 0)
			started()
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
	}

	select {
	case <-t.end:
	default:
		return errors.New("ended early")
	}

	if string(sum.Sum(nil)) != sumOfPattern(length) {
		return errors.New("other bytes than were sent")
	}

	return nil
}

// upload sends a few bytes every lab.SlowPause until t.end is closed, and then checks the hash that
// the server returns for them. It measures progress by TCP acknowledgements, and calls started when
// bytes are acknowledged.
func (s *Set) upload(t *transfer, started func()) error {
	body, err := t.beginPost("/")
	if err != nil {
		return err
	}

	ticker := time.NewTicker(lab.SlowPause)
	defer ticker.Stop()

	length := 0
	before := uint64(0)
	since := time.Now()
	for ending := false; !ending; {
		if err := t.conn.SetDeadline(time.Now().Add(stallTimeout)); err != nil {
			return err
		}

		if _, err := body.Write(lab.Pattern(length, lab.SlowPiece)); err != nil {
			return err
		}

		length += lab.SlowPiece
		select {
		case <-ticker.C:
		case <-t.end:
			ending = true
		}

		bytes, ago, err := t.acknowledged()
		switch {
		case err != nil:
			return err
		case bytes > before: // not only a probe has been answered
			before = bytes
			since = time.Now()
			s.moves(t, ago)
			started()
		case time.Since(since) > stallTimeout:
			return unix.ETIMEDOUT
		}
	}

	if err := t.finish(body); err != nil {
		return err
	}

	response, err := http.ReadResponse(bufio.NewReader(t.conn), nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	want := fmt.Sprintf("%x %d", sumOfPattern(length), length)
	if err == nil && strings.TrimSpace(string(answer)) != want {
		err = errors.New("other bytes than were sent")
	}

	return err
}

// acknowledged returns how many bytes the peer has acknowledged, and how long ago the last ACK came (tcp(7), TCP_INFO).
func (t *transfer) acknowledged() (bytes uint64, ago time.Duration, err error) {
	raw, err := t.conn.SyscallConn()
	if err != nil {
		return 0, 0, err
	}

	var info *unix.TCPInfo
	failed := raw.Control(func(fd uintptr) {
		info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	if err = errors.Join(failed, err); err != nil {
		return 0, 0, err
	}

	return info.Bytes_acked, time.Duration(info.Last_ack_recv) * time.Millisecond, nil
}

func sumOfPattern(length int) string {
	sum := sha256.Sum256(lab.Pattern(0, length))
	return string(sum[:])
}
