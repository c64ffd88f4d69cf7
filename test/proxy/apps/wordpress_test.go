package apps_test

import (
	"crypto/rand"
	"image"
	"image/png"
	"net/url"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// tenLines is all that WordPress needs. Debian's has links to libraries outside its folder.
const tenLines = `drover {
    site example.com {
        files /var/www/wordpress {
            php unix:/run/php/php-fpm.sock
            fallback /index.php
            outer_links
        }
    }
}
`

const wpConfig = `<?php
define('DB_NAME', 'blog');
define('DB_USER', 'www-data');
define('DB_PASSWORD', 'the-secret');
define('DB_HOST', 'localhost:/run/mysql.sock');
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
$table_prefix = 'wp_';
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
`

// planted is a script within an upload. Only running it yields "RAN42".
const planted = `<?php echo "RAN", 6 * 7; `

// picture returns a PNG file of about 1 MB.
func picture() string {
	noise := image.NewNRGBA(image.Rect(0, 0, 500, 500))
	file := new(strings.Builder)
	must.Get(rand.Read(noise.Pix))
	must.Get(0, png.Encode(file, noise))
	return file.String()
}

func TestSlowWordPress(t *testing.T) {
	m := newMachine(t)
	m.installWordPress()
	m.startProxy(m.local(tenLines))
	m.useWordPress()
}

func TestSlowImportedWordPress(t *testing.T) {
	m := newMachine(t)
	config := m.imported("wordpress")
	m.installWordPress()
	m.startProxy(config)
	m.useWordPress()
}

func (m machine) installWordPress() {
	m.shell(`cp -a /usr/share/wordpress /var/www; cd /var/www/wordpress
		find . -type l | while read -r link; do ln -sfn "$(readlink -f "/usr/share/wordpress/$link")" "$link"; done`)
	m.write("var/www/wordpress/wp-config.php", wpConfig)
	m.shell(`cd /var/www/wordpress; mkdir wp-content/uploads; chown www-data wp-content/uploads
		chgrp www-data wp-config.php; chmod 640 wp-config.php
		cp wp-config.php wp-config.php.bak; cp wp-config.php wp-config.php~; cp wp-config.php old.PHP; ln -s wp-config.php link.txt`)

	const database = "--no-defaults --datadir=/run/data --user=www-data --innodb-log-file-size=4M --innodb-flush-log-at-trx-commit=0"
	m.shell("mariadb-install-db " + database + " --skip-test-db")
	m.start("mariadb", "mariadbd "+database+" --skip-networking --socket=/run/mysql.sock", "unix", "/run/mysql.sock")
	m.shell(`mariadb --no-defaults -S /run/mysql.sock -e "CREATE DATABASE blog; GRANT ALL ON blog.* TO 'www-data'@localhost IDENTIFIED BY 'the-secret'"`)
	m.startPHP()
}

func (m machine) useWordPress() {
	author, reader := newBrowser(m.T), newBrowser(m.T)
	author.get("/").is(302, "^"+origin+"/wp-admin/install.php")
	author.post("/wp-admin/install.php?step=2", url.Values{
		"weblog_title": {"Sheep"}, "user_name": {"shepherd"}, "admin_email": {"shepherd@example.com"}, "admin_password": {"wool"}, "admin_password2": {"wool"},
	}).is(200, "Success!")

	author.get("/wp-admin").is(301, "^/wp-admin/$")
	author.get("/wp-admin/").is(302, "wp-login.php")
	author.get("/wp-login.php") // sets the test cookie
	author.post("/wp-login.php", url.Values{"log": {"shepherd"}, "pwd": {"wool"}}).is(302, "wp-admin")
	author.get("/wp-admin/").is(200, "Dashboard")

	const settings = "/wp-admin/options-permalink.php"
	nonce := author.get(settings).is(200, `name="_wpnonce" value="(\w+)"`)
	author.post(settings, url.Values{"_wpnonce": {nonce}, "selection": {"/%postname%/"}, "permalink_structure": {"/%postname%/"}}).is(302, "settings-updated")
	author.get(settings).is(200, "postname")
	nonce = "?_wpnonce=" + author.get("/wp-admin/admin-ajax.php?action=rest-nonce").text
	author.post("/wp-json/wp/v2/posts"+nonce, url.Values{"title": {"Lämmer 羊"}, "content": {"They graze."}, "status": {"publish"}}).is(201, "graze")
	reader.get("/lammer-%e7%be%8a/").is(200, "They graze")
	reader.get("/lammer-%e7%be%8a").is(301, "(?i)/lammer-%e7%be%8a/")
	reader.get("/?s=graze").is(200, "Lämmer")
	reader.get("/no-such-post/").is(404, "Sheep")
	reader.get("/wp-includes/js/underscore.min.js").is(200, "Underscore|VERSION") // a link out of the folder

	text := picture() + planted
	file := author.upload("/wp-json/wp/v2/media"+nonce, "flock.png", text).is(201, `"source_url":"http:\\/\\/example.com([^"]+flock\.png)"`)
	file = strings.ReplaceAll(file, `\`, "")
	if reader.get(file).text != text {
		m.Errorf("%s differs from the upload", file)
	}
	m.write("var/www/wordpress/wp-content/uploads/x.php", planted)
	reader.lacks("RAN42", file+"/x.php", file+"/.php", file+"%20.php", file+"/x.php/y", "/wp-content/uploads/x.php", "/wp-content/uploads/x.php/y", "/wp-content//uploads/x.ph%70")
	reader.lacks("the-secret", "/wp-config.php", "/wp-config.php/", "/wp-config.ph%70", "/wp-config.php%0a", "/wp-config.php.", "/wp-config.php;.css",
		"/wp-config.php/a.css", "/wp-config.php.bak", "/wp-config.php~", "/old.PHP", "/link.txt")
}
