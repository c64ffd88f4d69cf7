package zookeeper

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
)

// A scriptedConn discards what is written to it.
type scriptedConn struct {
	net.Conn
	answer io.Reader
}

func (c scriptedConn) Read(p []byte) (int, error) { return c.answer.Read(p) }
func (scriptedConn) Write(p []byte) (int, error)  { return len(p), nil }

func words(numbers ...int) (b []byte) {
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint32(b, uint32(n))
	}
	return b
}

func TestLinkChecksTheBeginningOfAReply(t *testing.T) {
	const opPing, noNode, huge = 11, -101, 1<<31 - 1
	for name, row := range map[string]struct {
		op    int
		reply []byte // length, xid, two words of zxid, error, and the rest
		want  string
	}{
		"data":              {opGetData, words(24, 1, 0, 0, 0, 4, 7), "<nil>"},
		"no data":           {opGetData, words(20, 1, 0, 0, 0, -1), "<nil>"},
		"no node":           {opGetData, words(16, 1, 0, 0, noNode), "<nil>"},
		"an event":          {opGetData, words(20, -1, 0, 0, 0, huge), "<nil>"},
		"a node's status":   {opExists, words(20, 1, 0, 0, 0, huge), "<nil>"},
		"children":          {opGetChildren2, words(24, 1, 0, 0, 0, 1, 0), "<nil>"},
		"no header":         {opExists, words(4, 1), "protocol"},
		"no length":         {opGetData, words(16, 1, 0, 0, 0), "protocol"},
		"a wrong length":    {opGetData, words(20, 1, 0, 0, 0, huge), "protocol"},
		"a large node":      {opGetData, words(maxNode+1, 1, 0, 0, 0, 1<<20), "more than 1 MiB"},
		"a large message":   {opExists, words(huge), "more than 32 MiB"},
		"too many children": {opGetChildren2, words(20, 1, 0, 0, 0, huge), "too many"},
	} {
		var cause error
		event := words(28, -1, 0, 0, 0, 3, 3, 0) // it comes first, and is longer than what the link checks

		all := slices.Concat(event, row.reply)
		l := &link{Conn: scriptedConn{answer: bytes.NewReader(all)}, end: func(err error) { cause = err }, greeted: true}
		for _, op := range []int{opGetChildren2, row.op, opPing} {
			_, _ = l.Write(words(8, 1, op)) // it never fails
		}

		passed, _ := io.ReadAll(l)
		want := all
		if cause != nil {
			want = event
		}
		if !strings.Contains(fmt.Sprint(cause), row.want) || !bytes.Equal(passed, want) {
			t.Errorf("%s: got %x and %v, want %s", name, passed, cause, row.want)
		}
	}
}
