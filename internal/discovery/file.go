package discovery

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

const fileVersion = 1

type file[T any] struct {
	Version int `json:"version"`
	Data    T   `json:"data"`
}

// Load returns what Save has written to path, or the zero value if there is no such file.
func Load[T any](path string) (none T, _ error) {
	text, err := privsep.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	} else if err != nil {
		return none, err
	}

	var f file[T]
	err = json.Unmarshal(text, &f)
	if f.Version > fileVersion {
		return none, fmt.Errorf("%s has version %d, and this Drover reads version %d", path, f.Version, fileVersion)
	} else if err != nil {
		return none, fmt.Errorf("read %s: %w", path, err)
	}

	return f.Data, nil
}

// Save writes data to path so that a crash leaves the old or the new file.
func Save[T any](path string, data T) error {
	text, err := json.Marshal(file[T]{fileVersion, data})
	if err != nil {
		return err
	}

	if err := privsep.MkdirAll(filepath.Dir(path)); err != nil {
		return err
	}

	return privsep.WriteFile(path, text)
}
