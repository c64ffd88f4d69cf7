package zookeeper

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/drover-lvs/drover/internal/discovery"
)

// The library allocates what a length in a message says, unseen: 1.2 GB for "HTTP". It panics at a
// message that is shorter than its header. So a link checks the beginning of each message first.

const (
	opExists, opGetData, opGetChildren2 = 3, 4, 12

	greetingHead = 20 // version, timeout, session, and the length of the password
	maxGreeting  = 256
	replyHeader  = 16           // xid, zxid and error
	maxNode      = 1<<20 + 1024 // ZooKeeper's default for jute.maxbuffer, and the headers
)

var (
	errProtocol  = errors.New("the server does not speak ZooKeeper's protocol")
	errNoTimeout = errors.New("the server grants a session without a timeout: check its maxSessionTimeout")
)

// Write notes the kind of a request. The library writes each in one piece, and a folder awaits one kind at a time.
func (l *link) Write(p []byte) (int, error) {
	if len(p) >= 12 {
		if op := binary.BigEndian.Uint32(p[8:]); op == opExists || op == opGetData || op == opGetChildren2 {
			l.awaited.Store(op)
		}
	}
	return l.Conn.Write(p)
}

// Read passes the server's messages on. It ends the session at one that the library must not see.
func (l *link) Read(p []byte) (int, error) {
	if len(l.head) == 0 && l.rest == 0 {
		if err := l.readHead(); err != nil {
			return 0, err
		}
	}

	if len(l.head) > 0 {
		n := copy(p, l.head)
		l.head = l.head[n:]
		return n, nil
	}

	n, err := l.Conn.Read(p[:min(len(p), l.rest)])
	l.rest -= n
	return n, err
}

func (l *link) readHead() error {
	head := make([]byte, 4+replyHeader+4)
	if _, err := io.ReadFull(l.Conn, head[:4]); err != nil {
		return err
	}

	size := binary.BigEndian.Uint32(head)
	n := min(size, replyHeader+4)
	err := l.checkSize(size)
	if err == nil {
		if _, err := io.ReadFull(l.Conn, head[4:4+n]); err != nil {
			return err
		}
		err = l.checkHead(size, head[4:])
	}

	if err != nil {
		l.end(err)
		return err
	}

	l.head = head[:4+n]
	l.rest = int(size - n)
	l.greeted = true

	return nil
}

func (l *link) checkSize(size uint32) error {
	switch {
	case !l.greeted && (size < greetingHead || size > maxGreeting), size < replyHeader:
		return errProtocol
	case size > discovery.MaxBytes:
		return fmt.Errorf("the answer has more than %d MiB", discovery.MaxBytes>>20)
	}

	return nil
}

// checkHead checks the number after the header: the length of a password or of data, or how many children follow.
func (l *link) checkHead(size uint32, head []byte) error {
	isReply := int32(binary.BigEndian.Uint32(head)) >= 0
	count := binary.BigEndian.Uint32(head[replyHeader:])
	isData := isReply && l.awaited.Load() == opGetData
	isList := isReply && l.awaited.Load() == opGetChildren2
	switch failed := binary.BigEndian.Uint32(head[replyHeader-4:]) != 0; {
	case (isData || isList) && !failed && size < replyHeader+4: // the library would take the number from an earlier message
		return errProtocol
	case (isData || !l.greeted) && int32(count) > int32(size): // -1 means no data
		return errProtocol
	case !l.greeted && binary.BigEndian.Uint64(head[8:]) != 0 && int32(binary.BigEndian.Uint32(head[4:])) <= 0: // the library would panic
		return errNoTimeout
	case isData && size > maxNode:
		return fmt.Errorf("a node has more than %d MiB", maxNode>>20)
	case isList && count > discovery.MaxRecords:
		return discovery.ErrTooMany
	}

	return nil
}
