package mariadb

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// dropDamaged removes from a clone each table's file that has a corrupt page, and returns the
// tables as in DamageError.File. A clone checks no page, and MySQL crashes when it reads a corrupt
// one: the checksums would take the live server down.
func dropDamaged(ctx context.Context, clone, live string, pageSize int64) (tables []string, err error) {
	files, err := fs.Glob(os.DirFS(clone), "*/*.ibd")
	for _, name := range files {
		if strings.HasPrefix(filepath.Base(name), "fts_") { // a part of a full-text index, which no checksum reads
			continue
		}

		bad, err := hasCorruptPage(filepath.Join(clone, name), filepath.Join(live, name), pageSize)
		if bad {
			table, _, _ := strings.Cut(strings.TrimSuffix(name, ".ibd"), "#")
			tables = append(tables, table)
			err = os.Remove(filepath.Join(clone, name))
		}

		if err = errors.Join(err, context.Cause(ctx)); err != nil {
			return nil, err
		}
	}

	return tables, err
}

// hasCorruptPage reports whether a file and its copy have the same corrupt page. A page that differs was being written.
func hasCorruptPage(copied, live string, pageSize int64) (bool, error) {
	f, err := os.Open(copied)
	if err != nil {
		return false, err
	}
	defer f.Close()

	in := bufio.NewReaderSize(f, 1<<20)
	page := make([]byte, pageSize)
	for offset := int64(0); ; offset += pageSize {
		if _, err := io.ReadFull(in, page); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}

		if offset == 0 && big.Uint32(page[spaceFlags:])&zipSizeMask != 0 { // ROW_FORMAT=COMPRESSED has smaller pages, and another checksum
			return false, nil
		}
		if corrupt(page) && fileHas(live, offset, page) {
			return true, nil
		}
	}
}

func fileHas(path string, offset int64, want []byte) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()

	got := make([]byte, len(want))
	_, err = f.ReadAt(got, offset)
	return err == nil && bytes.Equal(got, want)
}

// The layout of an InnoDB page. Its last eight bytes repeat the checksum and the low half of the LSN.
const (
	pageLSNLow   = 20
	pageType     = 24
	pageFlushLSN = 26 // from here to pageData, the checksum skips
	pageData     = 38
	spaceFlags   = 54 // in the first page
	zipSizeMask  = 0x1e
	noChecksum   = 0xdeadbeef
)

var (
	big        = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// corrupt reports whether a page is certainly corrupt. It can't judge one that is compressed,
// encrypted, or has the checksum of MySQL 5.6, whose two copies differ.
func corrupt(page []byte) bool {
	const compressed, encryptedRTree = 14, 17 // the types between them are encrypted too
	if kind := big.Uint16(page[pageType:]); kind >= compressed && kind <= encryptedRTree {
		return false
	}

	trailer := page[len(page)-8:]
	sum := big.Uint32(page)

	if big.Uint32(page[pageLSNLow:]) != big.Uint32(trailer[4:]) {
		return true
	}

	return sum != 0 && sum != noChecksum && sum == big.Uint32(trailer) &&
		sum != crc32.Checksum(page[4:pageFlushLSN], castagnoli)^crc32.Checksum(page[pageData:len(page)-8], castagnoli)
}
