package pins

import (
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// WriteState replaces a file in the state folder with v as JSON.
func WriteState(path string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	return atomicfile.Write(path, text, 0o600)
}
