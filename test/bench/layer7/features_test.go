//go:build bench

package layer7

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// The ways of the rows that measure other work than passing a request on.
var (
	// nginx gets a buffer, because Drover gathers lines too.
	nginxLog  = nginx.with("access_log off;", "access_log $DIR/$ADDRESS.access combined buffer=64k flush=1s;")
	droverLog = droverWith("access_log $DIR/$ADDRESS.access")

	// nginx issues one ticket, as Drover does.
	nginxHandshake = nginx.with("location / {", "ssl_conf_command NumTickets 1; location / {")

	// nginx has no open_file_cache, because Drover opens the file for each request.
	nginxFiles  = nginxLocal("sendfile on; tcp_nopush on; default_type text/css;")
	droverFiles = droverLocal("")

	// Both check that the script exists, and connect anew for each request.
	nginxPHP  = nginxLocal(`location ~ \.php$ { try_files $uri =404; include /etc/nginx/fastcgi.conf; fastcgi_pass unix:` + phpSocket + `; }`)
	droverPHP = droverLocal(" {\nphp unix:" + phpSocket + "\n}")
)

const phpSocket = "$DIR/php.sock"

// nginxLocal returns nginx with the folder of files, and no server behind it.
func nginxLocal(rules string) way {
	site := "server { listen $ADDRESS:80; server_name " + host + "; root $DIR/www; " + rules + " }"
	return way{name: nginx.name, command: nginxCommand, config: fmt.Sprintf(nginxFrame, site)}
}

// droverLocal returns Drover with the folder of files, and no server behind it.
func droverLocal(block string) way {
	site := "site " + host + " {\nlisten $ADDRESS:80\nfiles $DIR/www" + block + "\n}\n"
	return way{name: drover.name, command: droverCommand, config: "drover {\n" + site + "}\n"}
}

// startPHP runs PHP-FPM on the load's CPU.
func (b *bench) startPHP(t *testing.T) {
	programs := must.Get(filepath.Glob("/usr/sbin/php-fpm*")) // Debian's name has the version
	if len(programs) == 0 {
		t.Fatal("this needs php-fpm: run make bench-proxy")
	}

	file := filepath.Join(b.dir, "www", script.path)
	check(os.MkdirAll(filepath.Dir(file), 0o755))
	check(os.WriteFile(file, fmt.Appendf(nil, "<?php echo str_repeat('x', %d);", script.size), 0o644))

	b.startAt(t, way{
		name: "PHP-FPM", socket: phpSocket,
		command: []string{programs[0], "--nodaemonize", "--allow-to-run-as-root", "--no-php-ini", "--fpm-config", "$FILE"},
		config:  "[global]\nerror_log = $FILE.log\n[www]\nlisten = " + phpSocket + "\nlisten.mode = 0666\npm = static\npm.max_children = 4\n",
	}, "php", b.loadCPU)
}
