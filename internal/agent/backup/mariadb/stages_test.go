package mariadb

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestStages(t *testing.T) {
	s := &stages{data: t.TempDir()}
	must.NoError(t, os.Mkdir(filepath.Join(s.data, "shop"), 0o700))
	for name, size := range map[string]int64{"orders#P#a.ibd": largeFile, "cache.ibd": largeFile - 1} {
		path := filepath.Join(s.data, "shop", name)
		must.NoError(t, os.WriteFile(path, nil, 0o600))
		must.NoError(t, os.Truncate(path, size))
	}

	expect := func(log, want string) {
		t.Helper()

		fmt.Fprint(s, log)
		if got := fmt.Sprint(s.currentLock()); got != want {
			t.Errorf("after %q: got %s, want %s", log, got, want)
		}
	}

	s.onQuery(7, "BACKUP STAGE START")
	expect("[01] 2027-01-02 11:26:56 Streaming ./shop/orders#P#a.ibd\n", "{7 <nil>}")

	s.onQuery(7, "BACKUP STAGE BLOCK_DDL")
	expect("[00] 2027-01-02 11:26:57 Streaming ./shop/cache.ibd\n[00] 2027-01-02 11:26:57 Stream", "{7 <nil>}")
	expect("ing ./shop/orders#P#a.ibd\n[00] 2027-01-02 11:26:57 >> log scanned up to (5)\n", "{7 shop.orders}")
	expect("[00] 2027-01-02 11:26:58         ...done\n", "{7 <nil>}")

	s.beforeEnd = func() { expect("", "{7 <nil>}") }
	s.onQuery(7, "BACKUP STAGE END")
	expect("", "{0 <nil>}")
}
