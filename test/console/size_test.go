package console_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestPageSize(t *testing.T) {
	const budget = 120_000
	names, err := filepath.Glob("../../internal/console/dist/*")
	if err != nil || len(names) == 0 {
		t.Fatalf("no built page: %v", err)
	}
	var packed bytes.Buffer
	for _, name := range names {
		content, errRead := os.ReadFile(name)
		w := gzip.NewWriter(&packed)
		_, errWrite := w.Write(content)
		if err := errors.Join(errRead, errWrite, w.Close()); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("the page has %d bytes with gzip", packed.Len())
	if packed.Len() > budget {
		t.Errorf("the budget is %d", budget)
	}
}
