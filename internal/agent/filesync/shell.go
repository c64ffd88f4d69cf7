package filesync

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// This file finds Drover's output in the output of an SSH session, where the login shell may have printed before it.

// A replyReader reads the replies of a session.
type replyReader struct {
	io.Reader
	begun bool // the peer's agent has answered
}

func newReplyReader(session io.Reader) io.Reader {
	return &replyReader{Reader: remote.SkipShellOutput(session, firstReply)}
}

// Read keeps the shell's messages from being taken for the cause of an error.
func (r *replyReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.begun = r.begun || n > 0

	cause := err
	if printed, ok := errors.AsType[*remote.ShellOutputError](err); ok {
		cause = printed.Err
	}

	stderr, ok := errors.AsType[remote.StderrError](cause)
	if !ok {
		return n, err
	}

	if _, ours, found := strings.Cut(" "+string(stderr), " drover: "); found {
		return n, errors.New(ours)
	}

	if r.begun {
		return n, io.EOF
	}

	return n, stderr
}

// replyType is how gob begins to describe the struct reply (encoding/gob, "Encoding Details"). That description opens
// the replies of every version, so they need no marker that older agents would stumble over.
var replyType = []byte("\x03\x01\x01\x05reply\x01")

// lowestTypeID is the first byte of -64, the first ID that gob gives to a program's types. Later
// IDs begin with a higher byte.
const lowestTypeID = 0x7f

// firstReply returns the index at which the gob stream begins in output, or -1. Two numbers come before replyType: the
// length of the message and the ID of the type.
func firstReply(output []byte) int {
	end := bytes.Index(output, replyType)
	for i := end - 2; i >= max(0, end-6); i-- {
		id := i + gobNumberSize(output[i])
		if id < end && output[id] >= lowestTypeID && id+gobNumberSize(output[id]) == end {
			return i
		}
	}

	return -1
}

// gobNumberSize returns the size in bytes of the gob number that begins with first.
func gobNumberSize(first byte) int {
	if first < 0x80 {
		return 1
	}
	return 1 + 256 - int(first) // first is the negated count of the bytes that follow
}

// trailingJSON returns the JSON object or array at the end of output, or nil.
func trailingJSON(output []byte) []byte {
	for i, b := range output {
		if (b == '{' || b == '[') && json.Valid(output[i:]) {
			return output[i:]
		}
	}
	return nil
}

// maxCards is how many bytes ReadCards accepts. A card has about a thousand.
const maxCards = 4 << 20

var cardStart = lazy.Compile(`\{\s*"(server|key|host_keys|made)"`)

// ReadCards reads the output of one or more runs of drover files key. It skips the text around the
// cards, and returns an error if a card is damaged or there is none.
func ReadCards(r io.Reader) (cards []Card, _ error) {
	data, err := input.ReadAll(r, maxCards)
	if err != nil {
		return nil, err
	}

	text := []byte(input.Blanks(input.Text(data)))
	for at := cardStart.FindIndex(text); at != nil; at = cardStart.FindIndex(text) {
		var card Card
		in := json.NewDecoder(bytes.NewReader(text[at[0]:]))
		if err := in.Decode(&card); err != nil {
			return nil, input.Explain(err, string(text[at[0]:]))
		}

		cards = append(cards, card)
		text = text[at[0]+int(in.InputOffset()):]
	}

	if cards == nil {
		return nil, errors.New("no keys")
	}

	return cards, nil
}
