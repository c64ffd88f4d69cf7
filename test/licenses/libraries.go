package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A library is code of others that the programs contain.
type library struct {
	name     string
	version  string
	licences []string // SPDX identifiers
	texts    []string // of its licences and notices
}

var (
	licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying)([.-].*)?$`)
	noticeFile  = regexp.MustCompile(`^(NOTICE|PATENTS)(\.txt|\.md)?$`)
)

// readLibrary returns a library with the licences and notices in its folders. A library without a licence is an error.
func readLibrary(name, version string, folders []string) (library, error) {
	l := library{name: name, version: version}
	for _, folder := range folders {
		if err := l.read(folder); err != nil {
			return library{}, err
		}
	}

	if len(l.licences) == 0 {
		return library{}, fmt.Errorf("%s has no licence file", name)
	}

	slices.Sort(l.licences)
	l.licences = slices.Compact(l.licences)

	return l, nil
}

// read adds the licences and notices that a folder has. It fails on a licence that it does not know.
func (l *library) read(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		isLicence := licenceFile.MatchString(entry.Name()) && filepath.Ext(entry.Name()) != ".go"
		if entry.IsDir() || !isLicence && !noticeFile.MatchString(entry.Name()) {
			continue
		}

		path := filepath.Join(folder, entry.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		found := identify(string(text))
		if isLicence && len(found) == 0 {
			return fmt.Errorf("%s is no licence that we know: read it, and add it to knownLicences if Drover may use it", path)
		}

		l.licences = append(l.licences, found...)
		l.texts = append(l.texts, string(text))
	}

	return nil
}

// standardLibrary returns Go's own library, with the version that go.mod asks for.
func standardLibrary() (library, error) {
	root, err := goOutput(nil, "env", "GOROOT")
	if err != nil {
		return library{}, err
	}

	version, err := goOutput(nil, "list", "-m", "-f={{.GoVersion}}")
	if err != nil {
		return library{}, err
	}

	return readLibrary("Go's standard library", strings.TrimSpace(version), []string{strings.TrimSpace(root)})
}

// A module is a Go module, as "go list -json" describes it.
type module struct {
	Path, Version, Dir string
	Main               bool
}

// linkedModules returns the modules that the programs link, for any CPU that has packages.
func linkedModules() ([]library, error) {
	folders := map[module][]string{}
	for _, arch := range []string{"amd64", "arm64"} {
		if err := addLinkedFolders(folders, arch); err != nil {
			return nil, err
		}
	}

	byPath := func(a, b module) int { return strings.Compare(a.Path, b.Path) }

	var libraries []library
	for _, m := range slices.SortedFunc(maps.Keys(folders), byPath) {
		slices.Sort(folders[m])

		l, err := readLibrary(m.Path, m.Version, slices.Compact(folders[m]))
		if err != nil {
			return nil, err
		}

		libraries = append(libraries, l)
	}

	return libraries, nil
}

// addLinkedFolders adds the folder of each linked package, and those above it in its module. A module that has copied
// code keeps that code's licence beside it.
func addLinkedFolders(folders map[module][]string, arch string) error {
	env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
	output, err := goOutput(env, "list", "-deps", "-json=Dir,Module", "../cmd/...")
	if err != nil {
		return err
	}

	for decoder := json.NewDecoder(strings.NewReader(output)); decoder.More(); {
		var p struct {
			Dir    string
			Module *module
		}
		if err := decoder.Decode(&p); err != nil {
			return fmt.Errorf("read go list: %w", err)
		}

		if p.Module == nil || p.Module.Main {
			continue
		}

		for folder := p.Dir; strings.HasPrefix(folder, p.Module.Dir); folder = filepath.Dir(folder) {
			folders[*p.Module] = append(folders[*p.Module], folder)
		}
	}

	return nil
}

func goOutput(env []string, args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = os.Stderr

	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}

	return string(output), nil
}

var bundleHeading = regexp.MustCompile(`(?m)^## (\S+) - (\S+) \((.+)\)$`)

// bundled returns the libraries in the console's page, from the file that Vite writes about them.
func bundled(file string) []library {
	texts := bundleHeading.Split(file, -1)[1:]

	var libraries []library
	for i, m := range bundleHeading.FindAllStringSubmatch(file, -1) {
		libraries = append(libraries, library{name: m[1] + " (npm)", version: m[2], licences: []string{m[3]}, texts: []string{texts[i]}})
	}

	return libraries
}
