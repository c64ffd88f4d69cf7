package recipe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// fakeClient answers adopt.php as a server with the databases forum and bob's, its account bb, and root.
const fakeClient = `#!/bin/sh
case $(cat) in
*schemata*) echo forum; echo "bob's" ;;
*mysql.user*) printf 'bb\tlocalhost\nroot\tlocalhost\n' ;;
*GRANTS*root*) echo 'GRANT ALL PRIVILEGES ON *.* TO root@localhost' ;;
*GRANTS*) echo 'GRANT USAGE ON *.* TO bb@localhost'; echo 'GRANT ALL PRIVILEGES ON forum.* TO bb@localhost' ;;
esac
`

// TestSlowAdopt gives adopt.php the settings of common applications. In a row, HOST marks what must
// become the writer VIP.
func TestSlowAdopt(t *testing.T) {
	tier.Slow(t)
	need.Programs(t, "php")

	const writer = "192.0.2.101"
	for name, row := range map[string]struct{ file, host, text, refusal string }{
		"WordPress": {"wp-config.php", "localhost", `define( 'DB_NAME', 'forum' );
define( 'DB_USER', 'bb' );
// define( 'DB_HOST', 'localhost' );
define( 'DB_HOST', 'HOST' );
define( 'WP_REDIS_HOST', '127.0.0.1' );
define( 'WP_HOME', 'http://192.0.2.11' );`, ""},
		"a socket":  {"wp-config.php", "localhost:/run/mysqld/mysqld.sock", "define('DB_NAME', 'forum'); define('DB_USER', 'bb');\ndefine('DB_HOST', 'HOST');", ""},
		"Laravel":   {".env", "127.0.0.1", "APP_URL=http://localhost\r\nDB_HOST=HOST\r\nDB_DATABASE=forum\r\nDB_USERNAME=bb\r\nMAIL_HOST=127.0.0.1\r\n", ""},
		"Symfony":   {".env.local", "127.0.0.1", `DATABASE_URL="mysql://bb:secret@HOST:3306/forum?charset=utf8"`, ""},
		"Joomla":    {"configuration.php", "localhost", "public $host = 'HOST';\npublic $user = 'bb';\npublic $db = 'forum';\npublic $smtphost = 'localhost';", ""},
		"Drupal":    {"sites/default/settings.php", "localhost", " * 'host' => 'localhost',\n'database' => 'forum',\n'username' => 'bb',\n'host' => 'HOST',", ""},
		"Nextcloud": {"config/config.php", "localhost", "0 => 'localhost',\n'dbname' => 'forum',\n'dbhost' => 'HOST',\n'dbuser' => 'bb',\n'redis' => [\n'host' => 'localhost',\n]", ""},
		"PDO":       {"db.inc", "192.0.2.11", `new PDO('mysql:host=HOST;dbname=forum', 'bb', 'localhost');`, ""},
		"mysqli":    {"index.php", "localhost", `$db = new mysqli("HOST", "bb", "secret", "forum");`, ""},
		"variables": {"db.php", "localhost", "$servername = \"HOST\";\n$username = \"bb\";\n$dbname = \"forum\";", ""},
		"one line":  {"db.php", "localhost", `$password = 'localhost'; $db_host = 'HOST'; $user = 'bb'; $name = 'forum';`, ""},
		"comments":  {".env", "localhost", "DB_HOST=HOST # here\nDB_DATABASE=forum # live\nDB_USERNAME=bb # ours\nDB_SOCKET=\n", ""},
		"tabs":      {"db.ini", "localhost", "host\t=\tHOST\nname\t=\tforum ; live\nuser\t=\tbb\n", ""},
		"a quote":   {"db.php", "localhost", `new mysqli('HOST', 'bb', 'secret', 'bob\'s');`, ""},
		"password":  {"db.php", "localhost", `define('DB_PASSWORD', 'a\'sql_host=localhost'); new mysqli('HOST', 'bb', DB_PASSWORD, 'forum');`, ""},

		"own socket":  {".env", "", "DB_HOST=localhost\nDB_SOCKET=/run/mysqld/mysqld.sock\nDB_DATABASE=forum\nDB_USERNAME=bb\n", "names the database's socket"},
		"two hosts":   {"db.php", "", "$db = ['name' => 'forum', 'user' => 'bb',\n'host' => 'localhost'];\n$queue = [\n'host' => 'localhost'];", "has several hosts"},
		"no settings": {"db.php", "", "$db = connect(getenv('DSN'));", "names both a database and its host"},
		"root":        {"db.php", "", `new mysqli('localhost', 'root', '', 'forum');`, "logs in as root"},
		"no account":  {"db.php", "", `new mysqli('localhost', USER, '', 'forum');`, "none of its accounts"},
	} {
		t.Run(name, func(t *testing.T) {
			folder, saved := t.TempDir(), t.TempDir()
			client := filepath.Join(saved, "client")
			path := filepath.Join(folder, row.file)
			fill := func(host string) string {
				return strings.NewReplacer("_HOST", "_HOST", "HOST", host).Replace(row.text)
			}

			write(t, client, fakeClient, 0o755)
			write(t, path, fill(row.host), 0o640)
			write(t, filepath.Join(folder, "wp-config-sample.php"), "define('DB_HOST', 'localhost');", 0o644)

			run := func(step string) (string, error) {
				php := exec.Command("php", "-n", "--", step, client, folder, "192.0.2.11", writer, "unused", saved)
				php.Stdin = strings.NewReader(adoptScript)
				out, err := php.CombinedOutput()
				return string(out), err
			}

			out, err := run("check")
			if (err != nil) != (row.refusal != "") || !strings.Contains(out, row.refusal) {
				t.Fatalf("check: %v: %s\nwant the refusal %q", err, out, row.refusal)
			} else if err != nil {
				return
			}

			for range 2 { // the second run must not replace the saved original
				if out, err := run("move"); err != nil {
					t.Fatalf("move: %v: %s", err, out)
				}
			}

			want := []string{"-rw-r----- " + fill(writer), "-rw-r----- " + fill(row.host), "-rw-r--r-- define('DB_HOST', 'localhost');"}
			got := []string{describe(t, path), describe(t, saved+path), describe(t, filepath.Join(folder, "wp-config-sample.php"))}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("the file, its original and a sample (-want +got):\n%s", diff)
			}
		})
	}
}

func write(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()

	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = os.WriteFile(path, []byte(text), mode)
	}
	if err == nil {
		err = os.Chmod(path, mode)
	}

	must.NoError(t, err)
}

func describe(t *testing.T, path string) string {
	t.Helper()
	info, err := os.Stat(path)
	must.NoError(t, err)
	text, err := os.ReadFile(path)
	must.NoError(t, err)
	return fmt.Sprint(info.Mode(), " ", string(text))
}
