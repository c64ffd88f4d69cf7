package mariadb

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// tableMap matches the comment in which mariadb-binlog or mysqlbinlog names the table of a row event.
var tableMap = lazy.Compile("^#\\d{6} [^\t\n]*\tTable_map: (?:`[^`]*`)+\\.(?:`[^`]*`)+ mapped to number \\d")

// maxTableMap is an upper bound, in bytes, on the Table_map comment in which mariadb-binlog names
// the table of a row event.
const maxTableMap = 1024

// joinComments copies mariadb-binlog's output. That program prints a line break in a table's name
// as it is, which ends the comment, so the client would run the rest of the name as SQL. Such a
// line break becomes a blank.
func joinComments(to io.Writer, from io.Reader) error {
	r := bufio.NewReaderSize(from, 64<<10)
	w := bufio.NewWriterSize(to, 64<<10)

	lineStart := true
	for {
		// Errors can be ignored in this step, because the ReadSlice or Write below meets them again.
		head, _ := r.Peek(maxTableMap)
		if lineStart && bytes.HasPrefix(head, []byte("#")) {
			if comment := brokenComment(head); comment != nil {
				_, _ = w.Write(bytes.ReplaceAll(comment, []byte("\n"), []byte(" ")))
				_, _ = r.Discard(len(comment))
			}
		}

		line, err := r.ReadSlice('\n')
		if _, err := w.Write(line); err != nil {
			return err
		}

		// A line that is longer than the buffer comes in pieces, with ErrBufferFull.
		lineStart = err == nil

		switch {
		case errors.Is(err, io.EOF):
			return w.Flush()
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
}

// brokenComment returns the table map comment at the start of head, if a line break in a quoted name splits it.
// Otherwise it returns nil.
func brokenComment(head []byte) []byte {
	line, _, _ := bytes.Cut(head, []byte("\n"))
	endsInsideName := bytes.Count(line, []byte("`"))%2 != 0
	if !endsInsideName {
		return nil
	}

	return tableMap.Find(head)
}
