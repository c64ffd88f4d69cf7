package tree

import (
	"bufio"
	"errors"
	"io"
	"strconv"
	"strings"
)

var errSparseMap = errors.New("expected a map of holes in GNU tar's format 1.0")

// An extent is a part of a sparse file that holds data.
type extent struct{ offset, length int64 }

// expand writes a sparse member's content with zeros for its holes, and returns its size. The
// member is a map, padded to a block, and then the extents (GNU tar manual,
// "PAX Format, Version 1.0").
func expand(w io.Writer, member io.Reader, realSize string, buffer []byte) (int64, error) {
	size, err := strconv.ParseInt(realSize, 10, 64)
	if err != nil {
		return 0, errSparseMap
	}

	in := bufio.NewReader(member)
	extents, err := readExtents(in)
	if err != nil {
		return 0, err
	}

	var at int64
	for _, e := range append(extents, extent{offset: size}) {
		if e.offset < at {
			return 0, errSparseMap
		}

		for _, part := range []io.Reader{io.LimitReader(zeros{}, e.offset-at), io.LimitReader(in, e.length)} {
			n, err := io.CopyBuffer(w, part, buffer)
			if err != nil {
				return 0, err
			}
			at += n
		}

		if at != e.offset+e.length {
			return 0, io.ErrUnexpectedEOF
		}
	}

	_, err = io.Copy(io.Discard, in)
	return size, err
}

func readExtents(in *bufio.Reader) (extents []extent, err error) {
	used := 0
	number := func() int64 {
		line, readErr := in.ReadString('\n')
		n, parseErr := strconv.ParseUint(strings.TrimSuffix(line, "\n"), 10, 63)
		used += len(line)

		if parseErr != nil {
			err = errors.Join(errSparseMap, readErr)
		}

		return int64(n)
	}

	for left := number(); left > 0 && err == nil; left-- {
		extents = append(extents, extent{number(), number()})
	}
	if err == nil {
		_, err = in.Discard(-used & (block - 1))
	}

	return extents, err
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
