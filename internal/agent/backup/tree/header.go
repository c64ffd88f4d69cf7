package tree

import (
	"archive/tar"
	"bufio"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// takeRecords reads an extended header, if one comes next, and takes out the records of GNU tar's
// extensions: a folder's listing, attributes and holes. archive/tar refuses a header or a map of
// holes over 1 MiB, and a folder with 30,000 uploads has such a header.
func takeRecords(in *bufio.Reader) (head []byte, taken map[string]string, err error) {
	const size, checksum, kind = 124, 148, 156 // offsets in a ustar header
	head, err = in.Peek(block)
	if err != nil || head[kind] != tar.TypeXHeader {
		return nil, nil, err
	}

	n, err := strconv.ParseUint(string(head[size:size+11]), 8, 33)
	if err != nil {
		return nil, nil, err
	}

	all := make([]byte, block+n+-n&(block-1))
	if _, err := io.ReadFull(in, all); err != nil {
		return nil, nil, err
	}

	head = all[:block]
	taken = map[string]string{}
	for records := string(all[block : block+n]); records != ""; {
		digits, _, _ := strings.Cut(records, " ")
		length, err := strconv.Atoi(digits)
		if err != nil || length < len(digits)+2 || length > len(records) {
			return nil, nil, tar.ErrHeader
		}

		key, value, _ := strings.Cut(records[len(digits)+1:length-1], "=")
		if strings.HasPrefix(key, "GNU.") || strings.HasPrefix(key, "SCHILY.") {
			taken[key] = value
		} else {
			head = append(head, records[:length]...)
		}

		records = records[length:]
	}

	copy(head[size:], fmt.Sprintf("%011o", len(head)-block))
	copy(head[checksum:], "        ")

	sum := 0
	for _, b := range head[:block] {
		sum += int(b)
	}

	copy(head[checksum:], fmt.Sprintf("%06o\x00", sum))
	return append(head, make([]byte, -len(head)&(block-1))...), taken, nil
}
