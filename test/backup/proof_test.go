package backup

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowProofFindsOtherData swaps in the notes of an earlier backup. All hashes are right, so
// only the deepest verify notices.
func TestSlowProofFindsOtherData(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	earlier := s.run("full")
	s.sh("echo eno > srv/www/index.php")
	s.sql("UPDATE shop.orders SET note=UPPER(note) WHERE id=250")

	place, err := store.Open(t.Context(), store.Config{Path: s.repository})
	must.NoError(t, err)

	repo := &archive.Repository{Store: place}
	for want, notes := range map[string]func(catalog.Entry) *archive.File{
		`index.php" has other content`:   func(e catalog.Entry) *archive.File { return &e.Files.Notes },
		`"shop.orders" has other values`: func(e catalog.Entry) *archive.File { return &e.Database.Notes },
	} {
		e := s.run("full").Entry
		*notes(e), err = repo.Write(t.Context(), strings.TrimSuffix(notes(e).Name, ".zst"), func(w io.Writer) error {
			return repo.Read(t.Context(), *notes(earlier.Entry), nil, func(r io.Reader) error {
				_, err := io.Copy(w, r)
				return err
			})
		})
		must.NoError(t, err)
		must.NoError(t, e.Commit(t.Context(), repo))
		s.drover("verify", "--depth=unpack")
		says(t, s.exits(1, "verify"), want)
		says(t, s.exits(1, "restore", "--all"), "give its ID: "+earlier.ID)
		says(t, s.exits(1, "restore", "--all", e.ID), "nothing was restored", want)
	}
}

// TestCapture: neither the traffic nor an encrypted repository shows a planted file.
func TestCapture(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	port := s.bySSH().port()
	planted := make([]byte, 1<<20) // zstd leaves random bytes as they are
	rand.Read(planted)
	must.NoError(t, os.WriteFile(s.www+"/planted-name", planted, 0o644))

	shows := func(files string) bool {
		data := []byte(s.sh("cat " + files))
		return bytes.Contains(data, planted[500000:500016]) || bytes.Contains(data, []byte("planted-name"))
	}

	capture := exec.Command("sh", "-c", "exec tcpdump -i lo -B 65536 -U -w - port "+port+" >capture 2>capture.log")
	capture.Dir = s.folder
	must.NoError(t, capture.Start())
	defer func() {
		_ = capture.Process.Kill()
		_ = capture.Wait()
	}()

	must.Eventually(t, "tcpdump listens", func() bool { return strings.Contains(s.sh("cat capture.log || true"), "listening") })
	same(t, "a plain repository shows it", true, shows("repo/"+s.run("full").ID+"/*"))
	s.drover("restore", "--all")
	must.Eventually(t, "the capture has both directions", func() bool { return len(s.sh("cat capture")) > 2*len(planted) })
	same(t, "the capture shows it", false, shows("capture"))
	s.encrypt()

	id := s.run("full").ID
	same(t, "an encrypted repository shows it", false, shows("repo/"+id+"/*"))
	says(t, s.sh("age -d -i key repo/"+id+"/files.tar.zst.age | zstd -d | tar -t"), "planted-name")
}
