//go:build lamp

package lamp

import (
	"bytes"
	"crypto/rand"
	"flag"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

var blogServer = flag.String("blog-server", string(lab.Apache), "web server of TestWordPress: apache or nginx")

const pluginRounds = 20

// TestWordPress follows lamp.md, and works in WordPress through the VIP, with rr and no
// persistence. Then it destroys all machines, and restores the site from its backups. Last, it adds
// HTTPS.
func TestWordPress(t *testing.T) {
	machines := lab.LAMP{Servers: 3, App: lab.WordPress}
	web := lab.Server(*blogServer)
	s := newSite(t, "blog", web, machines)
	defer func() { logsOnFailure(t, s) }()

	checkRelay(t, s)
	password := installBlog(t, s)
	a := logIn(t, s, password)

	a.savePermalinks()
	posts := map[string]string{"Before the backup 羊": a.publish("Before the backup 羊")}
	kept, deleted := usePictures(a)
	usePlugin(a)
	checkBlog(t, s, posts, kept, deleted)

	files := sameFiles(t, s)

	// The backup is from a replica, and the last post is only in the binary logs of a new primary.
	run(t, s, "rs1", "drover mariadb switchover --to rs2")
	run(t, s, "rs3", "drover backup run; drover backup verify")
	onAllServers(t, s, lamp.Blog, http.StatusOK, "Sheep")
	posts["After the backup"] = a.publish("After the backup")
	must.NoError(t, s.Until(t.Context(), "rs2", "drover backup restore --dry-run --mariadb --to "+run(t, s, "rs3", "date -d '1 second' +%T")))

	repository := copyRepository(t, s)
	must.NoError(t, s.Down())

	config := lamp.Config{LAMP: machines, Name: leftover.Prefix() + "again", Web: web, Program: program, Repository: os.DirFS(repository)}
	s = buildSite(t, config)
	checkBlog(t, s, posts, kept, deleted)
	if diff := cmp.Diff(files, sameFiles(t, s)); diff != "" {
		t.Errorf("files (-lost site +new site):\n%s", diff)
	}

	awaitPlugin(t, s, 2)
	a = logIn(t, s, password)
	onAllServers(t, s, a.publish("After the recovery"), http.StatusOK, "After the recovery")
	a.removePlugin()
	order(t, s.Browser())
	must.NoError(t, s.Until(t.Context(), "rs1", "drover mariadb status; drover files diff; drover backup verify"))
	checkHTTPS(t, s, password)
}

// checkRelay opens the address that lab up prints.
func checkRelay(t *testing.T, s lamp.Site) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	must.NoError(t, lamp.Await(t.Context(), func() error { // the web servers reload in the background
		response, err := client.Get(s.SiteURL())
		if err != nil {
			return err
		}
		defer response.Body.Close()

		if page, err := io.ReadAll(response.Body); err != nil || !bytes.Contains(page, []byte("WordPress &rsaquo; Installation")) {
			return fmt.Errorf("%s: %s (%v):\n%s", s.SiteURL(), response.Status, err, page)
		}

		return nil
	}))
}

// randomPicture returns a PNG file that is large enough to get thumbnails.
func randomPicture(t *testing.T) []byte {
	noise := image.NewGray(image.Rect(0, 0, 400, 320))
	_, _ = rand.Read(noise.Pix) // never fails
	var content bytes.Buffer
	must.NoError(t, png.Encode(&content, noise))
	return content.Bytes()
}

// usePictures uploads pictures, and deletes every other one.
func usePictures(a author) (kept, deleted []picture) {
	for i := range 8 {
		p := a.addPicture(fmt.Sprintf("羊 %d.png", i), randomPicture(a.T))
		for _, size := range p.Details.Sizes {
			onAllServers(a.T, a.site, size.URL, http.StatusOK, "PNG")
		}

		if i%2 == 0 {
			kept = append(kept, p)
		} else {
			a.deletePicture(p)
			deleted = append(deleted, p)
		}
	}

	return kept, deleted
}

// usePlugin installs, updates and removes a plugin again and again, and leaves it installed.
func usePlugin(a author) {
	offerUpdate(a.T, a.site)
	updates := map[string]int{}
	for round := range pluginRounds {
		for range round % 4 { // so that round robin does not send each round's update to the same server
			a.get("/readme.html")
		}
		updates[a.installPlugin()]++
		a.removePlugin()
	}

	a.installPlugin()
	want := []string{"rs1 in maintenance", "rs2 in maintenance", "rs3 in maintenance"}
	if got := slices.Sorted(maps.Keys(updates)); !slices.Equal(got, want) {
		a.Errorf("the updates ran on %v, want some on each of %q", updates, want)
	}
}

// checkBlog asks every server for each post and picture. posts maps texts to permalinks.
func checkBlog(t *testing.T, s lamp.Site, posts map[string]string, kept, deleted []picture) {
	t.Helper()

	for text, link := range posts {
		onAllServers(t, s, link, http.StatusOK, text)
	}

	for _, p := range kept {
		onAllServers(t, s, p.URL, http.StatusOK, p.content)
	}

	for _, p := range deleted {
		for _, size := range p.Details.Sizes {
			onAllServers(t, s, size.URL, http.StatusNotFound, "")
		}
	}

	// The blog sorts before the shop, so Apache gives it all requests without a known host. The
	// health check must not mind.
	seen := map[string]bool{}
	must.NoError(t, lamp.Await(t.Context(), func() error {
		page, err := s.Browser().Get(t.Context(), lamp.Shop)
		seen[page.Server] = true
		if err != nil || !seen["rs1"] || !seen["rs2"] || !seen["rs3"] {
			return fmt.Errorf("only %v are in the pool (%v)", seen, err)
		}
		return nil
	}))
}

// listFiles prints the blog's files without Drover's help. It skips the folders for upgrades, which the guide excludes.
const listFiles = `cd /var/www/blog; export LC_ALL=C
find . -path './wp-content/upgrade*' -prune -o -printf '%y %m %u %p\n' | sort
find . -path './wp-content/upgrade*' -prune -o -type f -exec sha256sum {} + | sort -k 2`

// sameFiles checks that all servers have the same files and that no guard has paused sync, and returns the list.
func sameFiles(t *testing.T, s lamp.Site) string {
	t.Helper()

	var lists []string
	for _, node := range lab.Servers {
		run(t, s, node, "drover files sync blog")
	}

	for _, node := range lab.Servers {
		lists = append(lists, run(t, s, node, listFiles))
		if diff := cmp.Diff(lists[0], lists[len(lists)-1]); diff != "" {
			t.Errorf("files (-rs1 +%s):\n%s", node, diff)
		}
	}

	if strings.Contains(lists[0], "/.maintenance") {
		t.Error("WordPress is in maintenance mode")
	}

	run(t, s, "rs2", "drover files diff")
	return lists[0]
}

// copyRepository returns a folder of the host with the site's backups.
func copyRepository(t *testing.T, s lamp.Site) string {
	for _, node := range lab.Servers {
		run(t, s, node, "systemctl kill --signal=STOP drover-agent") // nothing changes while tar reads
	}

	folder := t.TempDir()
	archive, err := s.Machine("director2").Command(t.Context(), "tar", "-C", "/srv/backups/shop", "-c", ".").Output()
	must.NoError(t, err)

	unpack := exec.CommandContext(t.Context(), "tar", "-C", folder, "-x")
	unpack.Stdin = bytes.NewReader(archive)
	must.NoError(t, unpack.Run())

	return folder
}
