package backup

import (
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/test/must"
)

func TestRestoreWithOtherUIDs(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.configure()

	on := func(users, arguments string) { // only this command sees these users
		s.sh(`printf 'root:x:0:0::/root:/bin/sh\n` + users + `\n' > passwd
			DROVER_RUN=$PWD/run unshare --mount sh -ec 'mount --bind passwd /etc/passwd; ` + sharedPath(t, "drover") + " backup " + arguments + " -f conf --state state'")
	}

	s.sh("chown 1001 srv/www/img/logo; setfacl -R -m u:1001:rwX -m d:u:1001:rwX srv/www/img")
	want := s.sh("getfacl -Rn srv/www/img")
	on("deploy:x:1001:100::/:/bin/false", "run")

	for _, users := range []string{"deploy:x:1002:100::/:/bin/false", "other:x:1001:100::/:/bin/false"} {
		s.sh("rm -r srv/www state")
		on(users, "restore --all")
		same(t, "owners and ACLs", want, s.sh("getfacl -Rn srv/www/img"))
	}
}

// A restore can't tell whether the backup or the machine is at fault, so only a verify marks a backup as broken.
func TestFailedRestoreBlamesNoBackup(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	earlier := s.run("full")
	s.sh("chmod 600 srv/www/index.php")

	e := s.run("full").Entry
	place, err := store.Open(t.Context(), store.Config{Path: s.repository})
	must.NoError(t, err)

	repo := &archive.Repository{Store: place}
	e.Files.Notes, err = repo.Write(t.Context(), strings.TrimSuffix(e.Files.Notes.Name, ".zst"), func(w io.Writer) error {
		return repo.Read(t.Context(), earlier.Files.Notes, nil, func(r io.Reader) error {
			_, err := io.Copy(w, r)
			return err
		})
	})
	must.NoError(t, err)
	must.NoError(t, e.Commit(t.Context(), repo))
	says(t, s.exits(1, "restore", "--all"), "nothing was restored", "has mode")
	same(t, "its problem", "", s.list()[1].Problem)
}
