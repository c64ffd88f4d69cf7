package lock

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowGuidesPHP runs the guide's PHP, and then a script that dies with a lock.
func TestSlowGuidesPHP(t *testing.T) {
	tier.Slow(t)
	need.Programs(t, "php-cgi")

	socket, _ := serve(t.Context(), t, Limits{Locks: 10, Rate: 1000})
	guide, err := os.ReadFile("../../../docs/guide/cluster.md")
	must.NoError(t, err)

	code := regexp.MustCompile("(?s)```php\n(.*?)```").FindSubmatch(guide)[1]
	script := filepath.Join(t.TempDir(), "lock.php")
	must.NoError(t, os.WriteFile(script, []byte("<?php\n"+strings.ReplaceAll(string(code), DefaultSocket, socket)+`
		$again = drover_lock('cart/4711');
		var_dump($again['token'] > $lock['token'], drover_lock('cart/4711', 0));
		no_such_function();`), 0o600))

	output, _ := exec.CommandContext(t.Context(), "php-cgi", "-q", script).Output() // it ends with an error
	if !regexp.MustCompile(`locked, with token \d+\nbool\(true\)\nNULL\n`).Match(output) {
		t.Fatalf("PHP printed:\n%s", output)
	}

	must.NoError(t, acquire(t, NewClient(socket), Request{Name: "cart/4711", Wait: TTL / 2}).Release(t.Context()))
}
