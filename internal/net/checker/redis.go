package checker

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// redisDialog logs in, and sends the request as an inline RESP command. The default is PING. It returns the whole
// reply and each of its lines, and a status or a number also without the sign of its type.
func redisDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	if err := redisLogin(d, r, w); err != nil {
		return nil, err
	}

	request := cmp.Or(d.Request, "PING")
	if err := sendLine(w, request); err != nil {
		return nil, err
	}

	first, _ := r.Peek(1)
	kind := string(first)
	if kind == "-" {
		line, err := readLine(r)
		return nil, replyError(request, line, err)
	}

	text, err := readRESP(r)
	if kind == "+" || kind == ":" {
		return answer{text, strings.TrimPrefix(text, kind)}, err
	}

	return append(answer{text}, strings.Split(text, "\n")...), err
}

// redisLogin sends AUTH if there is a user or a password, and SELECT if the database is a number other than 0. If the
// server refuses a user without a password, the check goes on as the default user.
func redisLogin(d *Dialog, r *bufio.Reader, w io.Writer) error {
	if d.User != "" || d.Password != "" {
		if _, err := io.WriteString(w, redisAuth(d)); err != nil {
			return err
		}
		if line, err := readLine(r); err != nil || d.Password != "" && !strings.HasPrefix(line, "+OK") {
			return replyError("AUTH", line, err)
		}
	}

	if n, err := strconv.ParseUint(d.Database, 10, 31); err == nil && n > 0 {
		request := fmt.Sprintf("SELECT %d", n)
		if err := sendLine(w, request); err != nil {
			return err
		}

		if line, err := readLine(r); err != nil || !strings.HasPrefix(line, "+OK") {
			return replyError(request, line, err)
		}
	}

	return nil
}

// redisAuth encodes AUTH as an array of bulk strings, which can hold any byte.
func redisAuth(d *Dialog) string {
	bulk := func(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }
	if d.User == "" {
		return "*2\r\n" + bulk("AUTH") + bulk(d.Password)
	}
	return "*3\r\n" + bulk("AUTH") + bulk(d.User) + bulk(d.Password)
}

var errNotRedis = errors.New("the answer is not Redis")

// readRESP reads one reply of the Redis protocol, or its first maxMatch bytes. It returns the reply's lines as they
// were sent, but with LF between them, and without the lengths of bulk strings.
func readRESP(r *bufio.Reader) (string, error) {
	var lines []string
	for pending, room := 1, maxMatch; pending > 0 && room > 0; pending-- {
		line, err := readLine(r)
		if err != nil {
			return "", err
		}

		room -= len(line) + len("\r\n")
		if strings.IndexAny(line, "$*%") == 0 {
			n, err := strconv.ParseInt(line[1:], 10, 32)
			switch {
			case err != nil:
				return "", errNotRedis
			case n < 0: // null
			case line[0] == '*':
				pending += int(n)
			case line[0] == '%': // a map of RESP3, which answers HELLO 3
				pending += 2 * int(n)
			default:
				if line, err = readBulk(r, int(n), max(room, 0)); err != nil {
					return "", err
				}
				room -= int(n) + len("\r\n")
			}
		}

		lines = append(lines, line)
	}

	return strings.ReplaceAll(strings.Join(lines, "\n"), "\r\n", "\n"), nil
}

// readBulk reads a bulk string of the given size and its line end. Of a string that is longer than room, it reads only
// that much.
func readBulk(r *bufio.Reader, size, room int) (string, error) {
	text := make([]byte, min(size, room))
	if _, err := io.ReadFull(r, text); err != nil || size > room {
		return string(text), err
	}

	rest, err := readLine(r)
	if err == nil && rest != "" {
		err = errNotRedis
	}

	return string(text), err
}
