package tree

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParseMounts(t *testing.T) {
	got := parseMounts(`20 1 8:1 / / rw - ext4 /dev/sda1 rw
21 20 8:2 / /srv rw - ext4 /dev/sda2 rw
22 21 8:2 /www /srv/www rw - ext4 /dev/sda2 rw
23 22 8:2 /disk /srv/www/my\040uploads rw - ext4 /dev/sda2 rw
24 20 8:1 /etc /etc ro - ext4 /dev/sda1 rw
25 21 8:2 / /srv rw - ext4 /dev/sda2 rw
`)

	if diff := cmp.Diff([]string{"/srv", "/srv/www/my uploads"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
