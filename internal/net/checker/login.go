package checker

import (
	"bufio"
	"io"
	"strings"
)

// imapDialog reads the greeting, logs in if there is a user, and logs out (RFC 9051).
func imapDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	greeting, err := readLine(r)
	if err != nil || !strings.HasPrefix(greeting, "* OK") && !strings.HasPrefix(greeting, "* PREAUTH") {
		return nil, replyError("greeting", greeting, err)
	}

	if d.User != "" && !strings.HasPrefix(greeting, "* PREAUTH") { // after PREAUTH, LOGIN is an error
		quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
		if err := sendLine(w, `a1 LOGIN "`+quote.Replace(d.User)+`" "`+quote.Replace(d.Password)+`"`); err != nil {
			return nil, err
		}

		for {
			line, err := readLine(r)
			if err != nil {
				return nil, err
			}

			if rest, ok := strings.CutPrefix(line, "a1 "); ok {
				if !strings.HasPrefix(rest, "OK") {
					return nil, replyError("LOGIN", rest, nil)
				}
				break
			}
		}
	}

	return answer{greeting}, sendLine(w, "a2 LOGOUT")
}

// popDialog reads the greeting, logs in if there is a user, and quits (RFC 1939).
func popDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	next := func() (string, error) { return readLine(r) }
	return lineDialog(d, next, w, func(line string) bool { return strings.HasPrefix(line, "+OK") })
}

// ftpDialog reads the greeting, logs in if there is a user, and quits (RFC 959).
func ftpDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	next := func() (string, error) { return ftpReply(r) }
	return lineDialog(d, next, w, func(line string) bool { return line != "" && (line[0] == '2' || line[0] == '3') })
}

// ftpReply returns all lines of a reply, with LF between them. After "220-" any text may follow, up
// to a line that begins with "220 " (RFC 959, Section 4.2). It skips preliminary replies, such as
// "120 ready in a moment".
func ftpReply(r *bufio.Reader) (string, error) {
	for {
		line, err := readLine(r)
		lines := []string{line}
		if len(line) >= 4 && line[3] == '-' {
			for code := line[:3]; err == nil && line != code && !strings.HasPrefix(line, code+" "); {
				line, err = readLine(r)
				lines = append(lines, line)
			}
		}

		if err != nil || !strings.HasPrefix(line, "1") {
			return strings.Join(lines, "\n"), err
		}
	}
}

// lineDialog runs the login that POP and FTP share. It returns the whole greeting, and each of its lines.
func lineDialog(d *Dialog, next func() (string, error), w io.Writer, positive func(string) bool) (answer, error) {
	greeting, err := next()
	if err != nil || !positive(greeting) {
		return nil, replyError("greeting", greeting, err)
	}

	if d.User != "" {
		for _, line := range []string{"USER " + d.User, "PASS " + d.Password} {
			if err := sendLine(w, line); err != nil {
				return nil, err
			}

			name := line[:4]
			reply, err := next()
			if err != nil || !positive(reply) {
				return nil, replyError(name, reply, err)
			}
			if strings.HasPrefix(reply, "230") { // logged in without a password
				break
			}
		}
	}

	return append(answer{greeting}, strings.Split(greeting, "\n")...), sendLine(w, "QUIT")
}
