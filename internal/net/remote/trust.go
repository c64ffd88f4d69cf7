package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// Authorize adds a line to the authorized_keys file at path that lets key run one command, without a terminal or
// forwarding. The line ends with label, and replaces earlier lines with that label. All other lines stay as they are.
func Authorize(path, label string, key PublicKey, command []string) (changed bool, err error) {
	text := shell.Quote(command...)
	if strings.ContainsFunc(text+label, unicode.IsControl) {
		return false, fmt.Errorf("%q: authorized_keys can't hold a control character", text)
	}
	line := fmt.Sprintf(`restrict,command="%s" %s %s`+"\n", strings.ReplaceAll(text, `"`, `\"`), key, label)
	return replaceLines(path, line, func(old string) bool { return strings.HasSuffix(old, " "+label) })
}

// Pin records a server's host keys in a known_hosts file. It lists them under the given name, which
// ssh can look up with HostKeyAlias.
func Pin(path, name string, keys []PublicKey) (changed bool, err error) {
	var lines strings.Builder
	for _, key := range keys {
		fmt.Fprintln(&lines, name, key)
	}
	return replaceLines(path, lines.String(), func(old string) bool { return strings.HasPrefix(old, name+" ") })
}

// Pinned returns the host keys that Pin recorded under name. The error wraps fs.ErrNotExist if there are none.
func Pinned(path, name string) ([]PublicKey, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	var keys []PublicKey
	for line := range strings.Lines(string(text)) {
		var key PublicKey
		if rest, ok := strings.CutPrefix(line, name+" "); ok && key.UnmarshalText([]byte(rest)) == nil {
			keys = append(keys, key)
		}
	}

	if len(keys) == 0 {
		return nil, fmt.Errorf("host key of %s: %w", name, fs.ErrNotExist)
	}

	return keys, nil
}

// replaceLines removes each line of a file that the function ours selects, and puts the new lines
// in place of the first. If it selects none, the new lines are appended.
func replaceLines(path, lines string, ours func(string) bool) (changed bool, err error) {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}

	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}

	var text strings.Builder
	for line := range strings.Lines(string(old)) {
		line = strings.TrimSuffix(line, "\n")
		if ours(line) {
			text.WriteString(lines)
			lines = ""
		} else {
			text.WriteString(line + "\n")
		}
	}

	text.WriteString(lines)
	if text.String() == string(old) {
		return false, nil
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return false, err
	}

	return true, replace(path, []byte(text.String()))
}
