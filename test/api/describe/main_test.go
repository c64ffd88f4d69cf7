package main

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// TestDescription holds the committed description against the routes and their Go types. Comments may lag behind.
func TestDescription(t *testing.T) {
	parse := func(text []byte, err error) (o object) {
		t.Helper()
		if err == nil {
			err = json.Unmarshal(text, &o)
		}
		if err != nil {
			t.Fatal(err)
		}

		return o
	}

	comments := cmpopts.IgnoreMapEntries(func(key string, value any) bool {
		_, text := value.(string)
		return key == "description" && text
	})

	for _, a := range apis {
		if diff := cmp.Diff(parse(describe(newSchemas(), a)), parse(os.ReadFile("../../../"+a.file)), comments); diff != "" {
			t.Errorf("%s is out of date: run go generate ./internal/director/api (-want +got):\n%s", a.file, diff)
		}
	}
}
