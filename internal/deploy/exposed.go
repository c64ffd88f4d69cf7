package deploy

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// sniffed is how many bytes of a file show whether it is a dump or a key.
const sniffed = 4 << 10

var (
	// secretName matches what is a secret whatever its content: a packed dump, a store of keys, or a copy of a PHP file
	// with settings, which the server would send as text.
	secretName = lazy.Compile(`(?i)\.(sql|dump)\.(gz|bz2|xz|zst|zip|7z)$|\.(p12|pfx|jks|kdbx)$|config[^/]*\.php[^/]+$`)
	// secretContent matches the start of a dump or a private key.
	secretContent = lazy.Compile(`(?m)\ASQLite format 3\x00|^-- (MySQL dump|MariaDB dump|phpMyAdmin SQL Dump|Adminer |PostgreSQL database dump)|` +
		`^-----BEGIN [A-Z ]*PRIVATE KEY( BLOCK)?-----|^AGE-SECRET-KEY-1|\APuTTY-User-Key-File`)
	// hiddenName matches what the virtual hosts don't serve.
	hiddenName = lazy.Compile(`(^|/)\.`)
	sampleName = lazy.Compile(`(?i)\.(dist|example|sample|tpl|stub)$`)
)

// findExposed returns a warning about the dumps and keys in an app's folder that visitors could fetch, or nothing.
func findExposed(folder recipe.Folder, app site.App) ([]survey.Finding, error) {
	var root string
	if app != site.WordPress && folder.Has("public/index.php") {
		root = "public/"
	}

	found := warning("exposed", "Visitors could fetch these dumps or keys. Move them away, or add a line: exclude PATTERN")

	err := folder.Walk(func(name string, entry fs.DirEntry) error {
		served := strings.HasPrefix(name, root) && !hiddenName.MatchString(strings.ReplaceAll(name, ".well-known/", ""))
		if !served || !entry.Type().IsRegular() || strings.HasSuffix(name, ".php") || sampleName.MatchString(name) {
			return nil
		}

		start, err := readStart(filepath.Join(folder.Path, name))
		if secretName.MatchString(name) || secretContent.MatchString(start) {
			found.Files = append(found.Files, strings.ReplaceAll(host.Printable(name), "\n", "?"))
		}

		return err
	})
	if err != nil || len(found.Files) == 0 {
		return nil, err
	}

	return []survey.Finding{found}, nil
}

func readStart(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()

	start, err := io.ReadAll(io.LimitReader(f, sniffed))
	return string(start), err
}
