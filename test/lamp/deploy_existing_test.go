//go:build lamp

package lamp

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

const guestbook = "http://guests.example.test"

// singleServer sets a LAMP server up as tutorials do: WordPress, and a guestbook with a MyISAM
// table, a session, a PHP module, a PHP setting, a log folder and a certificate of its own. The
// guestbook logs in to the database as root, with a password.
const singleServer = `apt-get update -qq
apt-get install -qq --no-install-recommends php-bcmath openssl
echo 'upload_max_filesize = 17M' >/etc/php/$(phpquery -V)/apache2/conf.d/99-own.ini
mysql <<'END'
CREATE DATABASE wordpress;
CREATE USER wp@localhost IDENTIFIED BY 'it''s secret';
GRANT ALL ON wordpress.* TO wp@localhost;
CREATE DATABASE guests;
CREATE TABLE guests.entries (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(99), FULLTEXT (name)) ENGINE=MyISAM;
INSERT INTO guests.entries (name) VALUES ('Dolly');
ALTER USER root@localhost IDENTIFIED BY 'top $ecret';
END
printf '[client]\npassword="top $ecret"\n' >.my.cnf
rm /var/www/html/index.html
cp -rL /usr/share/wordpress/. /var/www/html
sed "s/database_name_here/wordpress/; s/username_here/wp/; s/'password_here'/\"it's secret\"/" \
    /var/www/html/wp-config-sample.php >/var/www/html/wp-config.php
chown -R www-data: /var/www/html
sed -i 's/AllowOverride None/AllowOverride All/' /etc/apache2/apache2.conf

mkdir -p /var/www/guests /var/log/apache2/guests
cat >/var/www/guests/index.php <<'END'
<?php
$db = new mysqli('localhost', 'root', 'top $ecret', 'guests');
session_start();
if ($_POST) {
    $db->execute_query('INSERT INTO entries (name) VALUES (?)', [$_SESSION['name'] = $_POST['name']]);
}
echo bcadd('1', '2'), ' ', ini_get('upload_max_filesize'), ' ', $db->query('SELECT GROUP_CONCAT(name) FROM entries')->fetch_column();
echo ' you are ', $_SESSION['name'] ?? 'new';
END
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=guests.example.test \
    -addext subjectAltName=DNS:guests.example.test -keyout /etc/ssl/private/guests.key -out /etc/ssl/guests.pem
cat >/etc/apache2/sites-available/guests.conf <<'END'
<VirtualHost *:80>
    ServerName guests.example.test
    DocumentRoot /var/www/guests
    ErrorLog ${APACHE_LOG_DIR}/guests/error.log
</VirtualHost>
<VirtualHost *:443>
    ServerName guests.example.test
    DocumentRoot /var/www/guests
    SSLEngine on
    SSLCertificateFile /etc/ssl/guests.pem
    SSLCertificateKeyFile "/etc/ssl/private/guests.key"
</VirtualHost>
END
a2enmod rewrite ssl
a2ensite guests
systemctl restart apache2`

// ownAccount does what deploy's message asks for.
const ownAccount = `mysql -e "CREATE USER book@localhost IDENTIFIED BY 'x'; GRANT SELECT, INSERT ON guests.* TO book@localhost"
sed -i "s/'root', '[^']*'/'book', 'x'/" /var/www/guests/index.php
systemctl reload apache2`

// ownFiles prints the hash of each file that the user has made.
const ownFiles = `find /var/www /etc/apache2 /etc/php -type f ! -name '*drover*' -exec sha256sum {} + | LC_ALL=C sort -k 2`

// TestDeployExisting makes a cluster of a running server that is not the first machine, and then
// cuts that server's power.
func TestDeployExisting(t *testing.T) {
	growServer(t, bareMachines(t, "own", 3, releaseFor(lab.Apache), true))
}

func growServer(t *testing.T, s lamp.Site) {
	defer logsOnFailure(t, s)

	run(t, s, "rs2", singleServer)
	direct := s.BrowserAt(s.Topology.Addr("rs2", lab.V4))
	a := author{t, s, direct, lamp.Blog}
	a.expect(a.post("/wp-admin/install.php?step=2", url.Values{
		"weblog_title": {"Sheep"}, "user_name": {"shepherd"}, "admin_email": {"shepherd@example.test"},
		"admin_password": {"correct horse battery"}, "admin_password2": {"correct horse battery"},
	}), "Success!")

	a.logIn("correct horse battery").savePermalinks()
	oldPost := a.publish("From one server")
	oldPicture := a.addPicture("old.png", randomPicture(t))

	run(t, s, "rs3", "echo mine >/var/www/html/notes.txt")
	out, err := tryDeploy(t, s, twoCommands("--app existing", 3))
	if err == nil {
		t.Fatal("deploy went ahead")
	}

	expectText(t, out, `/var/www/guests/index.php logs\s+in\s+as\s+root`)
	expectText(t, out, `/var/www/html/notes.txt`)

	for _, node := range lab.Servers {
		run(t, s, node, "! command -v drover")
	}

	run(t, s, "rs2", ownAccount)
	run(t, s, "rs3", "rm /var/www/html/notes.txt")

	before := run(t, s, "rs2", ownFiles)
	deploy(t, s, "drover deploy apply")

	restoreHosts := `for f in /var/www/html/wp-config.php /var/www/guests/index.php; do
    grep -qF 192.0.2.101 $f; echo "s|^\w*  $f|$(sha256sum </var/backups/drover-deploy$f | cut -c 1-64)  $f|"
done >/tmp/originals; ` + ownFiles + " | sed -f /tmp/originals"
	if diff := cmp.Diff(before, run(t, s, "rs2", restoreHosts)); diff != "" {
		t.Errorf("the user's files, with the saved originals of two (-before +after):\n%s", diff)
	}

	expectText(t, run(t, s, "rs2", "cat /var/backups/drover-deploy/tables-*.sql"), "(?s)ENGINE=MyISAM.*Dolly")
	expectText(t, run(t, s, "rs3", "mysql -e 'SHOW CREATE TABLE guests.entries'"), "ENGINE=InnoDB")
	onAllServers(t, s, oldPost, http.StatusOK, "From one server")
	onAllServers(t, s, oldPicture.URL, http.StatusOK, oldPicture.content)
	onAllServers(t, s, lamp.Blog+"/", http.StatusOK, "Sheep")
	onAllServers(t, s, guestbook, http.StatusOK, "3 17M Dolly you are new")

	visitor := author{t, s, trusting(t, s, "rs2", "/etc/ssl/guests.pem"), strings.Replace(guestbook, "http", "https", 1)}
	visitor.post("/", url.Values{"name": {"Shaun"}})

	for range lab.Servers {
		visitor.expect(visitor.get("/"), "Dolly,Shaun you are Shaun")
	}

	deploy(t, s, "drover deploy rotate")
	must.NoError(t, s.StopServer(t.Context(), "rs2"))

	for _, node := range []string{"rs1", "rs3"} {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			page, err := s.BrowserAt(s.Topology.Addr(node, lab.V4)).Post(t.Context(), guestbook, url.Values{"name": {node}})
			if err == nil && !strings.Contains(page.Body, "Dolly,Shaun,rs1") {
				return fmt.Errorf("%s shows %q", node, page.Body)
			}
			return err
		}))
	}
}
