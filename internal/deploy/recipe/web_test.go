package recipe

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// PHP's own limit of 2 MiB refuses a phone's photo, and the smallest of the three limits counts.
func TestUploadLimitsAgree(t *testing.T) {
	s := newScene(site.WordPress, 2)
	s.WebServer = site.Nginx
	if got := s.commands(t, "upload_max_filesize=64M post_max_size=64M"); len(got) != 2 {
		t.Errorf("got %q, want PHP's limits on both servers", got)
	}
	if got := s.file(t, "rs1", "/etc/nginx/sites-available/000-drover-site.conf"); !strings.Contains(got, "client_max_body_size 64m;") {
		t.Errorf("nginx has another limit:\n%s", got)
	}
}

func TestHealthPageNeedsMySQLi(t *testing.T) {
	need.Programs(t, "php")

	page := filepath.Join(t.TempDir(), "index.php")
	write(t, page, newScene(site.WordPress, 2).file(t, "rs1", healthFolder+"/index.php"), 0o644)

	// On the command line, PHP has no status until a script sets one.
	const request = `http_response_code(200); ob_start(); require $argv[1]; ob_end_clean(); echo http_response_code();`

	for name, row := range map[string]struct{ loaded, want string }{
		"with mysqli":    {"mysqli", "200"},
		"without mysqli": {"mysqlnd", "503"},
	} {
		// Some builds of PHP have mysqli built in, and some machines lack it. So the test plays the list of extensions.
		fake := "function extension_loaded($name) { return $name == '" + row.loaded + "'; }"
		php := exec.Command("php", "-n", "-d", "disable_functions=extension_loaded", "-r", fake+request, page)

		if got := string(must.Get(php.Output())); got != row.want {
			t.Errorf("%s: got %q, want %s", name, got, row.want)
		}
	}
}
