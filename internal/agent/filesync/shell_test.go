package filesync

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/drover-lvs/drover/internal/net/remote"
)

func TestRepliesAfterShellOutput(t *testing.T) {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(reply{Error: "hello"}); err != nil {
		t.Fatal(err)
	}

	hello := encoded.String()
	const served = "hello; the connection was lost"
	for name, c := range map[string]struct {
		stdout string
		end    error
		want   string
	}{
		"a quiet shell":        {hello, io.EOF, served},
		"a line":               {"Now using node v20.11.0\n" + hello, io.EOF, served},
		"no newline, in GBK":   {"\x1b[1m\xbb\xb6\xd3\xfe" + hello, io.EOF, served},
		"a warning":            {hello, remote.StderrError("stty: not a terminal"), served},
		"no agent":             {"Welcome\n", remote.StderrError("stty: not a terminal drover: its agent is not running"), "its agent is not running"},
		"no Drover":            {"Welcome\n", remote.StderrError("bash: /usr/sbin/drover: No such file"), "bash: /usr/sbin/drover: No such file"},
		"nologin":              {"This account is currently not available.\n", io.EOF, `the login shell there printed "This account is currently not available."`},
		"a shell that goes on": {strings.Repeat("y\n", 40<<10), io.EOF, "the login shell there prints more than 64 KiB"},
	} {
		session := io.MultiReader(strings.NewReader(c.stdout), iotest.ErrReader(c.end))
		if len(c.stdout) < 10000 {
			session = iotest.OneByteReader(session)
		}

		in := newCodec(newReplyReader(session), nil)
		got := ""
		var r reply
		err := in.receive(&r)
		for ; err == nil; err = in.receive(&r) {
			got += r.Error + "; "
		}

		got += err.Error()
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// The sizes of the length and the type's ID depend on the peer's version, and on what its process has encoded before.
func TestFirstReply(t *testing.T) {
	for _, numbers := range []string{"\x60\x7f", "\x60\xff\x81", "\xff\x90\x7f", "\xff\x90\xff\x81", "\x60\xfe\x01\x01"} {
		if got := firstReply(append([]byte("text\n"+numbers), replyType...)); got != 5 {
			t.Errorf("% x: got %d, want 5", numbers, got)
		}
	}
}

func TestJSONAfterShellOutput(t *testing.T) {
	const card = "{\n  \"server\": \"web1\"\n}\n"
	if got := string(trailingJSON([]byte("[1] 4711\n{ok}" + card))); got != card {
		t.Errorf("trailingJSON: got %q", got)
	}

	for text, want := range map[string]string{
		card + card:                         "2 <nil>",
		"{hello}\n" + card + "again" + card: "2 <nil>",
		card + card[:15]:                    "0 unexpected EOF",
		"hello\n":                           "0 no keys",
	} {
		if cards, err := ReadCards(strings.NewReader(text)); fmt.Sprint(len(cards), err) != want {
			t.Errorf("ReadCards(%q): got %v, %v; want %s", text, cards, err, want)
		}
	}
}
