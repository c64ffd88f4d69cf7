package convert

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// newRoot returns a document root. Each page has its own name in it. The user ann has the password "secret".
func newRoot(t *testing.T) string {
	root := t.TempDir()
	files := map[string]string{
		"users":     "ann:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=\n",
		"page.http": "HTTP/1.1 503 Closed\r\nContent-Type: text/plain\r\nContent-Length: 9\r\n\r\nfile page",
	}

	for _, name := range []string{"index.html", "index.php", "x.css", "x.php", "error.html", "a/index.html", "a/x", "a/x.php", "a/a b", "b/index.php", "b/x.html", "inner/x"} {
		files[name] = "file " + name
	}

	for name, text := range files {
		file := filepath.Join(root, name)
		must.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)))
	}

	return root
}

// A tour is a play of many requests to servers that tell what they got. The one on port 9005 speaks FastCGI.
type tour []request

func (requests tour) String() string { return fmt.Sprint(" of ", len(requests), " requests") }

func (requests tour) run(s *scene) report {
	for port := 9001; port <= 9004; port++ {
		serve(s.t, fmt.Sprint(s.host, ":", port), &http.Server{Handler: echo(port)})
	}

	s.accept(9005, echoFastCGI)
	s.begin()

	r := report{}
	for _, q := range requests {
		o, err := sendTo(s.host+":8080", q)
		if err != nil {
			o.Text = err.Error()
		}
		r[fmt.Sprint(q)] = strings.ReplaceAll(fmt.Sprint(o), s.host, "HOST")
	}

	return r
}

// accept serves each connection to a port, and closes it.
func (s *scene) accept(port int, serve func(net.Conn)) {
	l, err := net.Listen("tcp", fmt.Sprint(s.host, ":", port))
	must.NoError(s.t, err)
	s.t.Cleanup(func() { l.Close() })

	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				serve(conn)
				conn.Close()
			}()
		}
	}()
}

// A record is the header of a FastCGI record.
type record struct {
	Version, Type uint8
	ID, Length    uint16
	Padding, _    uint8
}

// echoFastCGI answers with the parameters that it got. Like PHP, it answers 404 if the script is missing.
func echoFastCGI(conn net.Conn) {
	answerFastCGI(conn, func(values map[string]string, body []byte) string {
		if info, err := os.Stat(values["SCRIPT_FILENAME"]); err != nil || info.IsDir() {
			return "Status: 404\r\n\r\n"
		}

		seen := []string{fmt.Sprint("body=", len(body))}
		for name, value := range values {
			if value != "" && (value != "0" || !strings.HasSuffix(name, "CONTENT_LENGTH")) && !ownParams.MatchString(name) {
				seen = append(seen, name+"="+value)
			}
		}

		slices.Sort(seen)
		return "X-Seen: " + strings.Join(seen, " ") + "\r\n\r\n"
	})
}

// answerFastCGI reads a request, and sends the output of a script.
func answerFastCGI(conn net.Conn, script func(params map[string]string, body []byte) string) {
	const end, params, stdin, stdout = 3, 4, 5, 6
	in := bufio.NewReader(conn)
	streams := map[uint8][]byte{}
	var h record
	for h.Type != stdin || h.Length > 0 {
		if binary.Read(in, binary.BigEndian, &h) != nil {
			return
		}
		data := make([]byte, int(h.Length)+int(h.Padding))
		_, _ = io.ReadFull(in, data) // the next read fails too
		streams[h.Type] = append(streams[h.Type], data[:h.Length]...)
	}

	text := script(pairs(streams[params]), streams[stdin])

	var out []byte
	for _, r := range []struct {
		kind uint8
		data string
	}{{stdout, text}, {stdout, ""}, {end, strings.Repeat("\x00", 8)}} {
		out = append(must.Get(binary.Append(out, binary.BigEndian, record{Version: 1, Type: r.kind, ID: h.ID, Length: uint16(len(r.data))})), r.data...)
	}

	_, _ = conn.Write(out) // the comparison shows a loss
}

// ownParams differ for each program or connection, or are Drover's forwarding headers.
var ownParams = regexp.MustCompile(`^(SERVER_SOFTWARE|REMOTE_PORT|HTTP_X_FORWARDED_.*)$`)

// pairs decodes FastCGI's names and values. The last of a name counts, as in PHP.
func pairs(data []byte) map[string]string {
	length := func() (n int) {
		n = int(data[0])
		if n < 128 {
			data = data[1:]
		} else {
			n = int(binary.BigEndian.Uint32(data) &^ (1 << 31))
			data = data[4:]
		}

		return n
	}

	all := map[string]string{}
	for len(data) > 0 {
		name, value := length(), length()
		all[string(data[:name])] = string(data[name : name+value])
		data = data[name+value:]
	}

	return all
}

// hellos is a play of TLS clients, one for each name, before servers that answer with their port.
type hellos []string

func (names hellos) run(s *scene) report {
	for port := 9001; port <= 9003; port++ {
		s.accept(port, func(conn net.Conn) {
			fmt.Fprintln(conn, port)
			_, _ = io.Copy(io.Discard, conn) // until the client leaves
		})
	}

	s.begin()
	r := report{}
	for _, name := range names {
		w := s.dial()
		err := tls.Client(w, &tls.Config{ServerName: name, InsecureSkipVerify: true}).Handshake()
		answer, _ := errors.AsType[tls.RecordHeaderError](err) // it has the first five bytes
		r["server for "+name] = strings.Trim(string(answer.RecordHeader[:]), "\x00\n")
		w.Close()
	}

	return r
}
