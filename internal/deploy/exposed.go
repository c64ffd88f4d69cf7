package deploy

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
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
	secretName = lazy.Compile(`(?i)\.(sql|dump)\b[^/]*\.(gz|tgz|bz2|xz|zst|zip|7z)$|(^|/)backup[^/]*\.(tar|gz|tgz|zip|7z)$|` +
		`\.(p12|pfx|jks|kdbx)$|(config[^/]*\.php|wp-config)[^/]+$|\.php(~|\.(bak|old|orig|save))$`)
	// secretContent matches the start of a dump or a private key, as readStart returns it.
	secretContent = lazy.Compile(`(?m)\A(SQLite format 3|PGDMP|PuTTY-User-Key-File)|^INSERT INTO |^\W*(HeidiSQL|Navicat|Sequel Pro|WordPress MySQL) |` +
		`^-- (MySQL dump|MariaDB dump|phpMyAdmin SQL Dump|Adminer |PostgreSQL database dump)|` +
		`(^|"private_key": ?")-----BEGIN [A-Z ]*PRIVATE KEY( BLOCK)?-----|^AGE-SECRET-KEY-1|` +
		`^(APP_KEY|DB_PASSWORD)=\S`)
	// windowsBytes removes byte order marks, and the zeros of UTF-16.
	windowsBytes = strings.NewReplacer("\ufeff", "", "\xff\xfe", "", "\x00", "")
	// hiddenName matches what the virtual hosts don't serve, and a path that leads upwards.
	hiddenName = lazy.Compile(`(^|/)\.`)
	sampleName = lazy.Compile(`(?i)\.(dist|example|sample|tpl|stub)$`)
)

// findExposed returns a warning about the dumps and keys in an app's folder that visitors could fetch, or nothing.
func findExposed(folder recipe.Folder, app site.App) ([]survey.Finding, error) {
	roots, err := servedPaths(folder, app)
	if err != nil {
		return nil, err
	}

	found := warning("exposed", "Visitors could fetch these dumps or keys. Move them away, or add a line: exclude PATTERN")

	err = folder.Walk(func(name string, entry fs.DirEntry) error {
		served := slices.ContainsFunc(roots, func(root string) bool { return isServed(name, root) })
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

// servedPaths returns the document root in an app's folder, and the targets of its links.
func servedPaths(folder recipe.Folder, app site.App) ([]string, error) {
	const public = "public"
	if app == site.WordPress || !folder.Has(public+"/index.php") {
		return []string{"."}, nil
	}

	paths := []string{public}
	err := folder.Walk(func(name string, entry fs.DirEntry) error {
		if entry.Type() != fs.ModeSymlink || !isServed(name, public) {
			return nil
		}

		target, err := os.Readlink(filepath.Join(folder.Path, name))
		paths = append(paths, path.Join(path.Dir(name), target))

		return err
	})

	return paths, err
}

// isServed reports whether a visitor can fetch a name through one of the served paths.
func isServed(name, root string) bool {
	below, err := filepath.Rel(root, name)
	return err == nil && (below == "." || !hiddenName.MatchString(strings.ReplaceAll(below, ".well-known/", "")))
}

// readStart returns a file's first bytes, unpacked and as plain text.
func readStart(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()

	start, err := io.ReadAll(io.LimitReader(f, sniffed))
	if packed, err := gzip.NewReader(bytes.NewReader(start)); err == nil {
		start, _ = io.ReadAll(io.LimitReader(packed, sniffed)) // the stream breaks off
	}

	return windowsBytes.Replace(string(start)), err
}
