// Package keyring names the files that hold a secret's two values during a rotation. A program uses the secret's own
// file, and also accepts the values in these. See docs/design/cluster.md#rotation.
package keyring

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

// The endings that are added to the name of a secret's file.
const (
	Next     = ".next"
	Retiring = ".retiring"
)

// Staged returns the values that lie beside the file at path. It leaves out the files that read refuses.
func Staged[T any](path string, read func(path string) (T, error)) (values []T) {
	for _, ending := range []string{Next, Retiring} {
		if value, err := read(path + ending); err == nil {
			values = append(values, value)
		}
	}
	return values
}

// ID returns a short name for a value, which a status may show.
func ID(value string) string {
	sum := sha256.Sum256([]byte(strings.TrimSpace(value)))
	return hex.EncodeToString(sum[:4])
}

// Same reports whether two paths have the same name in the same folder, and so the same staged files.
func Same(a, b string) bool {
	one, _ := os.Stat(filepath.Dir(a)) // a missing folder equals none
	other, _ := os.Stat(filepath.Dir(b))
	return filepath.Base(a) == filepath.Base(b) && os.SameFile(one, other)
}

// RefuseCopy returns an error if the file used holds a copy of the cluster's file shared, which a
// rotation would leave behind. The error's text lacks its subject.
func RefuseCopy(used, shared string) error {
	one, err := input.ReadFile(used, input.MaxPEM)
	other, _ := input.ReadFile(shared, input.MaxPEM) // the caller has just read it
	if err == nil && strings.Contains(input.Text(one), strings.TrimSpace(input.Text(other))) && !Same(used, shared) {
		return fmt.Errorf("reads a copy in %s: name %s in its configuration, and reload", used, shared)
	}
	return nil
}
