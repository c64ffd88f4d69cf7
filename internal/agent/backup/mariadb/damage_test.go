package mariadb

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestExplainFailure(t *testing.T) {
	data := t.TempDir()
	for _, file := range []string{"ibdata1", "mysql/x.frm", "mysql/x.ibd", "shop/x.frm", "shop/x.ibd", "shop/half.frm", "shop/parts.frm", "shop/parts#P#p0.ibd"} {
		path := filepath.Join(data, file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	beforeFiles := time.Now().Add(-time.Hour)
	afterFiles := time.Now().Add(time.Hour)
	for _, row := range []struct {
		name, file string
		started    time.Time
		want       string
	}{
		{"a table that stood still", "./shop/x.ibd", afterFiles, "shop/x"},
		{"a partition", data + "/shop/parts#P#p0.ibd", afterFiles, "shop/parts"},
		{"another table took its name", "./shop/x.ibd", beforeFiles, "renamed"},
		{"its name is free", "./shop/gone.ibd", afterFiles, "renamed"},
		{"the server is renaming it", "./shop/half.ibd", afterFiles, "renamed"},
		{"a table of the server's", "./mysql/x.ibd", afterFiles, "failed"},
		{"the system tablespace", "./ibdata1", afterFiles, "failed"},
		{"the same by its full path", data + "/ibdata1", afterFiles, "failed"},
	} {
		err := explainFailure("File "+row.file+" seems to be corrupted", data, row.started, errors.New("failed"))
		got := err.Error()
		if damage, is := errors.AsType[*DamageError](err); is {
			got = damage.File
		} else if errors.Is(err, ErrRenamed) {
			got = "renamed"
		}

		if got != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}
