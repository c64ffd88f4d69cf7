package api

import (
	"encoding/json"
	"testing"
)

func TestGarbled(t *testing.T) {
	for reason, want := range map[string]bool{"扫描": false, "\xc9\xa8\xc3\xe8": true} {
		if text, err := json.Marshal(reason); err != nil || garbled(text) != want {
			t.Errorf("garbled(%s) is not %v: %v", text, want, err)
		}
	}

	if !garbled([]byte(`"\ufffd"`)) {
		t.Error("the answer of a director built with Go 1.26 passes as whole")
	}
}
