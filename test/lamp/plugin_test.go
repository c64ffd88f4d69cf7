//go:build lamp

package lamp

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

const (
	pluginURL   = lamp.Blog + "/wp-content/plugins/bell/"
	pluginParts = 30
)

// pluginMain offers its own update, as plugins from outside wordpress.org do. It also logs where it
// is updated, and whether WordPress is in maintenance mode then.
const pluginMain = `<?php
/*
 * Plugin Name: Bell
 * Version: %[1]d
 */
add_filter('site_transient_update_plugins', function ($updates) {
    $updates = is_object($updates) ? $updates : new stdClass();
    if (%[1]d < 2) {
        $updates->response['bell/bell.php'] = (object) ['slug' => 'bell', 'new_version' => '2', 'package' => '/srv/bell-2.zip'];
    }
    return $updates;
});
add_filter('upgrader_post_install', function ($result) {
    header('X-Updated-On: ' . gethostname() . (is_file(ABSPATH . '.maintenance') ? ' in maintenance' : ''));
    return $result;
});
`

// pluginStatus prints the version of each part that is there, so it shows a missing part and one
// left from another version.
const pluginStatus = `<?php echo '['; foreach (glob(__DIR__ . '/parts/*/*.txt') as $part) { readfile($part); } echo ']';`

// pluginZip packs a version of the plugin. Half of its parts have the same name in each version.
func pluginZip(t *testing.T, version int) []byte {
	files := map[string]string{"bell.php": fmt.Sprintf(pluginMain, version), "status.php": pluginStatus}
	for i := range pluginParts / 2 {
		files[fmt.Sprintf("parts/always/%d.txt", i)] = fmt.Sprint(version)
		files[fmt.Sprintf("parts/only-%d/%d.txt", version, i)] = fmt.Sprint(version)
	}

	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for name, content := range files {
		file, err := archive.Create("bell/" + name)
		must.NoError(t, err)
		_, err = file.Write([]byte(content))
		must.NoError(t, err)
	}

	must.NoError(t, archive.Close())
	return packed.Bytes()
}

// offerUpdate puts version 2 where the plugin looks for it. The lab has no Internet.
func offerUpdate(t *testing.T, s lamp.Site) {
	for _, node := range s.Config.LAMP.ServerNodes() {
		run(t, s, node, "echo "+base64.StdEncoding.EncodeToString(pluginZip(t, 2))+" | base64 -d >/srv/bell-2.zip")
	}
}

func awaitPlugin(t *testing.T, s lamp.Site, version int) {
	t.Helper()

	parts := bytes.Repeat(fmt.Append(nil, version), pluginParts)
	onAllServers(t, s, pluginURL+"status.php", http.StatusOK, "["+string(parts)+"]")
	onAllServers(t, s, lamp.Blog+"/wp-login.php", http.StatusOK, "Log In") // not in maintenance

	for _, node := range s.Config.LAMP.ServerNodes() {
		must.NoError(t, s.Until(t.Context(), node, fmt.Sprintf("grep 'Version: %d' /var/www/blog/wp-content/plugins/bell/bell.php", version)))
	}
}

// clickPlugin follows the link "activate" or "deactivate" in the list of plugins.
func (a author) clickPlugin(action string) {
	a.Helper()
	link := a.expect(a.get("/wp-admin/plugins.php"), `href="(plugins.php\?action=`+action+`&amp;plugin=bell[^"]+)"`)
	to, _ := url.Parse(a.get("/wp-admin/" + link).Header.Get("Location"))
	if to == nil || to.Query().Get(action) != "true" {
		a.Fatalf("%s the plugin: redirected to %v", action, to)
	}
}

// pluginAction does what the link "update now" or "Delete" does.
func (a author) pluginAction(action string) lamp.Page {
	a.Helper()
	nonce := a.expect(a.get("/wp-admin/plugins.php"), `_wpUpdatesSettings = \{"ajax_nonce":"(\w+)"`)
	page := a.post("/wp-admin/admin-ajax.php", url.Values{"action": {action}, "plugin": {"bell/bell.php"}, "slug": {"bell"}, "_ajax_nonce": {nonce}})
	a.expect(page, `"success":true`)
	return page
}

// installPlugin installs and updates the plugin, and returns where the update ran. After each step
// it waits for the servers, as a person reads the page: sync is asynchronous.
func (a author) installPlugin() (updatedOn string) {
	nonce := a.expect(a.get("/wp-admin/plugin-install.php?tab=upload"), formNonce)
	page := a.upload("/wp-admin/update.php?action=upload-plugin", map[string]string{"_wpnonce": nonce}, "pluginzip", "bell.zip", pluginZip(a.T, 1))
	a.expect(page, "Plugin installed successfully")
	awaitPlugin(a.T, a.site, 1)
	a.clickPlugin("activate")

	page = a.pluginAction("update-plugin")
	a.expect(page, `"newVersion":"Version 2"`)
	awaitPlugin(a.T, a.site, 2)
	return page.Header.Get("X-Updated-On")
}

func (a author) removePlugin() {
	a.clickPlugin("deactivate")
	a.pluginAction("delete-plugin")
	for _, node := range a.site.Config.LAMP.ServerNodes() {
		must.NoError(a.T, a.site.Until(a.Context(), node, "test ! -e /var/www/blog/wp-content/plugins/bell"))
	}
}
