package recipe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// placeGuard returns a script that fails if root has no way to the backups.
func placeGuard(from string) string {
	place, _ := url.Parse(from) // site.ParsePlace has checked it
	if place.Scheme == "" {
		return "[ -d " + quote(from) + " ] || { echo " + quote("There is no folder "+from+". Mount the backups here, or pass --from.") + "; exit 1; }\n"
	}

	// ssh exits with 255 if it can't log in. A key that may only run rsync gets another status.
	cure := "root can't log in to " + place.Host + ". Give root here a key for it, and accept its host key."
	return "status=0\n" + sshTo(place) + " " + quote(place.Hostname()) + " true || status=$?\n" +
		"[ $status != 255 ] || { echo " + quote(cure) + "; exit 1; }\n"
}

// fetchBackups returns the code that copies the one repository in a place to this machine.
func fetchBackups(from string) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		list := []string{"rsync", "-r", "--list-only", "--timeout=600"}
		for _, rule := range []string{"- lost+found/", "- .*", "+ /*/", "+ /*/*/", "+ backup.json", "- *"} {
			list = append(list, "--filter="+rule)
		}

		// A folder that can't be read may have the newest backups.
		listing, err := m.Output(ctx, shell.Quote(append(list, rsyncPlace(from, "/")...)...))
		if err != nil {
			return fmt.Errorf("%w\nLog in as the user that has made the copy, or name a store's subfolder with --from", err)
		}

		folder, err := chooseRepository(from, listing)
		if err != nil {
			return err
		}

		fetch := []string{"rsync", "-rt", "--delete", "--timeout=600", "--exclude=/.*", "--exclude=/lost+found", "--exclude=.~tmp~"}
		fetch = slices.Concat(fetch, rsyncPlace(from, folder+"/"), []string{restoreFolder + "/repository"})

		return change("install -d -m 700 "+restoreFolder+"\n"+shell.Quote(fetch...)+"\n")(ctx, m)
	}
}

// chooseRepository returns the subfolder with backups in rsync's listing of a place, or "." if that is a repository itself. It
// never guesses among several: the newest may be a drill's, or another site's.
func chooseRepository(from, listing string) (string, error) {
	newest := map[string]string{}
	for line := range strings.Lines(listing) {
		words := strings.Fields(line)
		if len(words) != 5 || path.Base(words[4]) != "backup.json" {
			continue
		}

		folder, id := path.Split(path.Dir(words[4]))
		folder = path.Clean(folder)
		if catalog.IsID(id) {
			newest[folder] = max(newest[folder], id)
		}
	}

	folders := slices.Sorted(maps.Keys(newest))
	switch {
	case len(folders) == 0:
		return "", fmt.Errorf("%s has no backups: name their place with --from", from)
	case len(folders) == 1 || newest["."] != "":
		return folders[0], nil
	}

	text := from + " has the backups of several stores. Choose one:"
	for _, folder := range folders {
		flag := shell.Quote("--from", strings.TrimSuffix(from, "/")+"/"+folder)
		text += fmt.Sprintf("\n%s\n    whose newest backup is %s", flag, newest[folder])
	}

	return "", errors.New(text)
}
