package checker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxDialog is how many bytes we read from a server in one dialog.
const maxDialog = 2 * maxMatch

func limitReader(r io.Reader) *bufio.Reader { return bufio.NewReader(io.LimitReader(r, maxDialog)) }

// dialogProber runs one of ldirectord's protocol checks.
type dialogProber struct {
	check *Check
	full  bool // Result.Full of the last probe
}

// An answer is the text from a server that Dialog.Receive must match. The first element is the whole text. Any others
// are parts of it, such as its lines, that may match instead.
type answer []string

// dialogs maps the name of a protocol to the function that checks a server in that protocol.
var dialogs = map[string]func(*Dialog, *bufio.Reader, io.Writer) (answer, error){
	"redis": redisDialog,
	"imap":  imapDialog,
	"pop":   popDialog,
	"ftp":   ftpDialog,
	"ldap":  ldapDialog,
}

func (a *dialogProber) probe(ctx context.Context) (int, bool, error) {
	got, err := a.converse(ctx)
	a.full = errors.Is(err, errFull)
	if err != nil && !a.full {
		return 0, false, err
	}

	d := a.check.Dialog
	if d.Receive == "" {
		return 0, false, nil
	}

	wanted, err := regexp.Compile(d.Receive)
	if err != nil {
		return 0, false, err
	}

	if len(got) == 0 {
		got = answer{""}
	}
	if !slices.ContainsFunc(got, wanted.MatchString) {
		return 0, false, fmt.Errorf("the answer %.60q does not match %q", got[0], d.Receive)
	}

	return 0, false, nil
}

func (a *dialogProber) converse(ctx context.Context) (answer, error) {
	d := a.check.Dialog
	if database, ok := databases[d.Protocol]; ok {
		return database(ctx, a.check)
	}

	dialog, ok := dialogs[d.Protocol]
	if d.Protocol == "simple" {
		dialog = a.simpleDialog
		ok = true
	}

	if !ok {
		return nil, errors.New("no such protocol: " + d.Protocol)
	}

	conn, err := a.check.dial(ctx, "tcp")
	if err != nil {
		return nil, err
	}

	stream := net.Conn(conn)
	if d.TLS {
		if stream, err = a.check.secure(ctx, conn, nil, ""); err != nil {
			conn.Close()
			return nil, err
		}
	}

	stream, release := a.check.converse(ctx, stream)
	defer release()

	got, err := dialog(d, limitReader(stream), stream)
	return got, a.check.explainDialog(err)
}

func (c *Check) explainDialog(err error) error {
	if err == nil {
		return nil
	}
	return c.explain(err)
}

// sendLine writes a line with CRLF. It refuses a line that contains a line break.
func sendLine(w io.Writer, line string) error {
	if strings.ContainsAny(line, "\r\n") {
		return errors.New("a line break in what is to be said")
	}
	_, err := io.WriteString(w, line+"\r\n")
	return err
}

// readLine returns the next line without its line ending.
func readLine(r *bufio.Reader) (string, error) {
	line, err := r.ReadString('\n')
	if err != nil {
		return line, err
	}
	return strings.TrimRight(line, "\r\n"), nil
}

// maxSimple is how many bytes of an answer SIMPLE_CHECK reads.
const maxSimple = 64 << 10

// simpleDialog sends the request, and reads until the answer matches. The protocol is unknown, so an answer that
// doesn't match ends only when the server closes or the timeout has passed.
func (a *dialogProber) simpleDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	if d.Request != "" {
		if _, err := io.WriteString(w, d.Request); err != nil {
			return nil, err
		}
	}

	if d.Receive == "" {
		return nil, nil
	}

	wanted, err := regexp.Compile(d.Receive)
	if err != nil {
		return nil, err
	}

	text := make([]byte, maxSimple)
	size := 0
	deadline := time.Now().Add(a.check.Timing.Timeout)
	for {
		n, err := r.Read(text[size:])
		size += n
		if size == 0 && err != nil {
			return nil, err
		}
		if err != nil || size == len(text) || wanted.Match(text[:size]) || time.Now().After(deadline) {
			return answer{string(text[:size])}, nil
		}
	}
}

func replyError(what, reply string, err error) error {
	if err != nil {
		return err
	}
	return fmt.Errorf("%s: the answer is %q", what, reply)
}
