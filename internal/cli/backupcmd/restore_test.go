package backupcmd

import "testing"

func TestSplitTableName(t *testing.T) {
	t.Parallel()

	for name, want := range map[string][2]string{
		"orders":              {"orders", ""},
		"shop.a.b":            {"shop", "a.b"},
		"sh`op.a`b":           {"sh`op", "a`b"},
		"`example.com`.posts": {"example.com", "posts"},
		"`a``.b`.`c``d`":      {"a`.b", "c`d"},
	} {
		if database, table := splitTableName(name); [2]string{database, table} != want {
			t.Errorf("%s: got %q and %q, want %q", name, database, table, want)
		}
	}
}
