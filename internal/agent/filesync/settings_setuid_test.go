package filesync

import (
	"errors"
	"os"
	"os/user"
	"strconv"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

func TestCheckNamesSetuidFiles(t *testing.T) {
	folder := t.TempDir()
	file := folder + "/drover.conf"
	owner := must.UserName()
	group := must.Get(user.LookupGroupId(strconv.Itoa(os.Getegid())))

	for lines, want := range map[string]int{
		"":                      1,
		"allow_setuid " + owner: 1,
		"allow_setuid 7; allow_setgid " + group.Gid:                1,
		"allow_setuid 7 " + owner + "; allow_setgid " + group.Name: 0,
	} {
		text := "files {; server a 192.0.2.1; server b 192.0.2.2; tree site {; path " + folder + "; origin a;" + lines + "; }; };"
		written := errors.Join(os.WriteFile(file, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600), os.Chmod(file, os.ModeSetuid|os.ModeSetgid|0o600))
		c, err := daemon.Settings[Config](Kind(), file, syntax.Options{})
		if got := c.SetuidWarnings(); written != nil || err != nil || len(got) != want {
			t.Errorf("%q: got %q, %v, %v; want %d warnings", lines, got, written, err, want)
		}
	}
}
