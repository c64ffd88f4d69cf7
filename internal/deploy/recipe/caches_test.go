package recipe

import "testing"

func TestBuildMustNotChangeTheLiveCache(t *testing.T) {
	for _, row := range []struct {
		files, writable, build string
		refused                bool
	}{
		{"artisan", "bootstrap/cache", "php artisan optimize", true},
		{"artisan", "bootstrap/cache", "", false},
		{"artisan", "storage", "php artisan optimize", false},
		{"bin/console", "var", "bin/console cache:warmup", true},
		{"bin/console", "var/cache/prod/pools", "bin/console cache:warmup", false},
		{"index.php", "var", "make", false},
	} {
		folder := Folder{Path: t.TempDir()}
		fill(t, folder.Path, "", row.files)

		var a app
		a.Writable = []string{row.writable}
		a.Build = row.build

		if err := a.checkBuild(folder); (err != nil) != row.refused {
			t.Errorf("%+v: got %v", row, err)
		}
	}
}
