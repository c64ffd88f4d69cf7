// Package sqltest is a mock of a MariaDB or MySQL server, for tests.
package sqltest

import (
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// greeting is a server's first packet: protocol 10, without TLS.
const greeting = "\x0amock\x00\x01\x00\x00\x00saltsalt\x00\x01\x82\x21\x02\x00\x08\x00\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" +
	"saltsaltsalt\x00mysql_native_password\x00"

// Null is the value that Serve sends as NULL.
const Null = "\xfb"

// Serve speaks the text protocol of MySQL, accepts any login, and counts the requests in trips.
// An error other than a MySQLError ends the connection.
func Serve(conn net.Conn, trips *atomic.Int32, answer func(query string) ([]sqlconn.Row, error)) {
	defer conn.Close()

	packets := []string{greeting}
	head := []byte{0, 0, 0, 255} // the last byte numbers the packets
	for {
		var out []byte
		for _, p := range packets {
			head[3]++
			out = append(append(out, byte(len(p)), byte(len(p)>>8), 0, head[3]), p...)
		}

		if _, err := conn.Write(out); err != nil {
			return
		}

		if _, err := io.ReadFull(conn, head); err != nil {
			return
		}

		request := make([]byte, binary.LittleEndian.Uint16(head))
		if _, err := io.ReadFull(conn, request); err != nil {
			return
		}

		query, ok := strings.CutPrefix(string(request), "\x03")
		if !ok { // a login or a ping
			query = "DO 0"
		}

		queries := []string{query}
		if strings.HasPrefix(query, "SELECT") || strings.HasPrefix(query, "SHOW") {
			queries = strings.Split(query, ";\n")
		}

		trips.Add(1)
		packets = nil
		for i, query := range queries {
			rows, err := answer(query)
			if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
				packets = append(packets, string([]byte{255, byte(e.Number), byte(e.Number >> 8)})+"refused")
				break
			} else if err != nil {
				return
			}

			if len(rows) == 0 && len(queries) == 1 {
				packets = []string{"\x00\x00\x00\x02\x00\x00\x00"} // OK
			} else {
				packets = append(packets, resultPackets(rows, i < len(queries)-1)...)
			}
		}
	}
}

// resultPackets returns a result set. more announces another.
func resultPackets(rows []sqlconn.Row, more bool) []string {
	const textColumn = "\x00\x0c\x21\x00\xff\x00\x00\x00\xfd\x00\x00\x00\x00\x00"
	end := "\xfe\x00\x00\x02\x00"
	names := []string{"none"}

	if more {
		end = "\xfe\x00\x00\x0a\x00"
	}
	if len(rows) > 0 {
		names = slices.Collect(maps.Keys(rows[0]))
	}

	sized := func(text string) string { return string([]byte{252, byte(len(text)), byte(len(text) >> 8)}) + text }
	packets := []string{string(rune(len(names)))}
	for _, name := range names {
		packets = append(packets, "\x00\x00\x00\x00"+sized(name)+textColumn)
	}

	packets = append(packets, end)
	for _, r := range rows {
		var values strings.Builder
		for _, name := range names {
			if r[name] == Null {
				values.WriteString(Null)
			} else {
				values.WriteString(sized(r[name]))
			}
		}

		packets = append(packets, values.String())
	}

	return append(packets, end)
}
