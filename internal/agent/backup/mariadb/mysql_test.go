package mariadb

import (
	"hash/crc32"
	"testing"
)

func TestCorruptPages(t *testing.T) {
	for name, row := range map[string]struct {
		change func(page []byte)
		want   bool
	}{
		"as written":       {func([]byte) {}, false},
		"never written":    {func(p []byte) { clear(p) }, false},
		"a changed byte":   {func(p []byte) { p[9000]++ }, true},
		"a lost end":       {func(p []byte) { clear(p[8192:]) }, true},
		"of MySQL 5.6":     {func(p []byte) { p[0]++ }, false},
		"an encrypted one": {func(p []byte) { p[pageType+1] = 15; p[len(p)-1]++ }, false},
	} {
		page := make([]byte, 16384)
		page[pageLSNLow+3] = 7
		page[len(page)-1] = 7

		sum := crc32.Checksum(page[4:26], castagnoli) ^ crc32.Checksum(page[38:len(page)-8], castagnoli)
		big.PutUint32(page, sum)
		big.PutUint32(page[len(page)-8:], sum)
		row.change(page)
		if corrupt(page) != row.want {
			t.Errorf("%s: want corrupt to be %t", name, row.want)
		}
	}
}

func TestStatementsThatAlterATable(t *testing.T) {
	for text, want := range map[string]bool{
		"use `shop`; rename table x to orders":           true,
		"use `shop`; /* app */ alter table `orders` add": true,
		"/*!40000 truncate shop.orders */":               true,
		"-- why\ndrop table orders":                      true,
		"use `shop`; alter table orders_old add":         false,
		"use `shop`; insert into orders values (1)":      false,
		"begin": false,
	} {
		if got := changesTables.MatchString(text) && names(text, "Orders"); got != want {
			t.Errorf("%q: got %t", text, got)
		}
	}
}
