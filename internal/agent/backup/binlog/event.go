// Package binlog copies the binary logs of MariaDB or MySQL into a repository as they grow, and
// fetches the part that leads from a backup to a point in time.
package binlog

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// The format of a log: MariaDB's documentation, "Binlog Event Header", "GTID_EVENT" and "GTID_LIST_EVENT". MySQL has
// the same header, and GTID events of its own.
const (
	magic         = "\xfebin"
	headerSize    = 19
	queryEvent    = 2
	incidentEvent = 26
	gtidEvent     = 162
	gtidListEvent = 163

	mysqlGTIDEvent     = 33
	anonymousGTIDEvent = 34 // begins a transaction that has no GTID
	previousGTIDsEvent = 35
	taggedGTIDEvent    = 42
)

var little = binary.LittleEndian

type event struct {
	offset int64
	time   time.Time
	kind   byte
	body   []byte // its first bytes; valid during the visit
}

// begins reports whether the event is the first of a transaction.
func (e event) begins() bool {
	return e.kind == gtidEvent || e.kind == mysqlGTIDEvent || e.kind == anonymousGTIDEvent || e.kind == taggedGTIDEvent
}

// committed returns the second in which the transaction that e begins was committed on the primary.
// The header only says when the last statement started. MySQL's GTID events also carry the time of the commit.
func (e event) committed() time.Time {
	// The body has this server's commit time in microseconds. If its top bit is set, the primary's time follows.
	const (
		at              = 42 // the offset of the first time in the body
		size            = 7  // bytes in each time
		mask            = 1<<(8*size) - 1
		originalFollows = 1 << (8*size - 1)
	)

	mayHaveCommitTime := e.kind == mysqlGTIDEvent || e.kind == anonymousGTIDEvent
	if !mayHaveCommitTime || len(e.body) <= at+2*size {
		return e.time
	}

	micros := little.Uint64(e.body[at:]) & mask
	if micros&originalFollows != 0 {
		micros = little.Uint64(e.body[at+size:]) & mask
	}
	if micros == 0 { // the primary is older than MySQL 8.0
		return e.time
	}

	return time.UnixMicro(int64(micros)).Truncate(time.Second)
}

// scan visits the events of a log until visit returns false, and returns where it stopped. The
// error is io.ErrUnexpectedEOF if the event there is cut short.
func scan(path string, visit func(event) bool) (offset int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return offset, err
	}
	defer f.Close()

	in := bufio.NewReaderSize(f, 64<<10)
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(in, head[:len(magic)]); err != nil || string(head[:len(magic)]) != magic {
		return offset, fmt.Errorf("%s: expected a binary log", path)
	}

	for offset = int64(len(magic)); ; {
		if _, err := io.ReadFull(in, head); errors.Is(err, io.EOF) {
			return offset, nil
		} else if err != nil {
			return offset, err
		}

		size := int(little.Uint32(head[9:])) - headerSize
		body, err := in.Peek(min(size, in.Size()))
		if err != nil {
			return offset, io.ErrUnexpectedEOF
		}

		seconds := int64(little.Uint32(head))
		e := event{offset: offset, time: time.Unix(seconds, 0).UTC(), kind: head[4], body: body}
		if !visit(e) {
			return offset, nil
		}

		if _, err := in.Discard(size); err != nil {
			return offset, io.ErrUnexpectedEOF
		}

		offset += int64(headerSize + size)
	}
}

// Describe reads the head of a binary log file and returns its record. The record's Key distinguishes the log from
// others with the same name, such as after RESET MASTER.
func Describe(path, timeline string, server uint32) (*Log, error) {
	l := &Log{Server: server, Begins: GTIDs{}}
	_, err := scan(path, func(e event) bool {
		isFirstEvent := l.Created.IsZero()
		if isFirstEvent {
			l.Created = e.time
			return true
		}

		l.Begins.add(e)
		if e.kind == previousGTIDsEvent {
			l.MySQL = true
			l.Executed = e.gtidSet().String()
		}

		return false
	})

	var stat unix.Statx_t
	if err == nil {
		err = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &stat)
	}

	sum := sha256.Sum256(fmt.Append(nil, l.Created.Unix(), l.Begins, stat.Btime.Sec, stat.Btime.Nsec))
	l.Key = fmt.Sprintf("%s/%s-%x", timeline, filepath.Base(path), sum[:4])
	return l, err
}
