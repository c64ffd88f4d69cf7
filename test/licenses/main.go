// Licenses writes the two files that a release ships about its libraries: DEPENDENCIES.txt lists each with its version
// and licence, and LICENSES.txt has the texts. It runs in the repository's folder deploy.
package main

import (
	"fmt"
	"os"
	"slices"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "licenses:", err)
		os.Exit(1)
	}
}

func run() error {
	files, err := collect()
	if err != nil {
		return err
	}

	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}

	return nil
}

// collect returns the text of each file, by its path.
func collect() (map[string]string, error) {
	own, err := os.ReadFile("../LICENSE")
	if err != nil {
		return nil, err
	}

	standard, err := standardLibrary()
	if err != nil {
		return nil, err
	}

	modules, err := linkedModules()
	if err != nil {
		return nil, err
	}

	bundle, err := os.ReadFile("../internal/console/dist/licenses.txt")
	if err != nil {
		return nil, err
	}

	libraries := slices.Concat([]library{standard}, modules, bundled(string(bundle)))

	return map[string]string{
		"licenses/DEPENDENCIES.txt": list(libraries),
		"licenses/LICENSES.txt":     texts(string(own), libraries),
	}, nil
}
