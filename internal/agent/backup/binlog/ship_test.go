package binlog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

func TestOpenLogIsEncryptedFromItsStart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "binlog.000001")
	must.NoError(t, os.WriteFile(file, make([]byte, 1000), 0o600))

	r := &archive.Repository{Store: must.Get(store.Open(t.Context(), store.Config{Path: t.TempDir()}))}
	l := &Log{Key: "a"}
	must.NoError(t, l.ship(t.Context(), r, file, 990, false))

	r.Recipients = []age.Recipient{must.Get(age.GenerateX25519Identity()).Recipient()}
	must.NoError(t, l.ship(t.Context(), r, file, 1000, false))

	files := must.Get(r.List(t.Context(), l.folder()))
	if len(files) != 2 || len(l.Pieces) != 1 || !strings.HasSuffix(l.Pieces[0].Name, ".age") || l.size() != 1000 {
		t.Errorf("got the pieces %v in the files %v", l.Pieces, files)
	}
}
