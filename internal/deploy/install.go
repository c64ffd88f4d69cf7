package deploy

import (
	"archive/tar"
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

//go:embed install.sh
var installScript string

// A Program is the running Drover, which deploy installs unless the site names a package.
type Program struct {
	Path    string
	Version string // as "drover version" prints it
	Arch    string
	// Sources are the other files of the package, by the folder that they have in the repository.
	Sources map[string]fs.FS
}

// A source is a file that Drover is installed from.
type source struct {
	path, version, sha256 string
	sources               map[string]fs.FS // nil for a package
}

var packageName = lazy.Compile(`^drover_([\w.+~-]+)_([a-z0-9]+)\.deb$`)

// sourcesOf returns the source for each architecture.
func sourcesOf(s site.Site, p Program) (map[string]source, error) {
	all := map[string]source{p.Arch: {path: p.Path, version: p.Version, sources: p.Sources}}
	for _, file := range s.Packages {
		m := packageName.FindStringSubmatch(filepath.Base(file))
		if m == nil {
			return nil, fmt.Errorf("package %s: expected a name such as drover_0.3.0_arm64.deb", file)
		}

		if other, ok := all[m[2]]; ok && other.sources == nil {
			return nil, fmt.Errorf("%s and %s are both for %s: keep one package line", other.path, file, m[2])
		}

		all[m[2]] = source{path: file, version: m[1]}
	}

	for arch, src := range all {
		var err error
		if src.sha256, err = hashFile(src.path); err != nil {
			return nil, err
		}

		all[arch] = src
	}

	return all, nil
}

// release returns the numbers of a version, without the commit.
func release(version string) []int {
	numbers := make([]int, 3)
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &numbers[0], &numbers[1], &numbers[2])
	return numbers
}

// needsInstall reports whether the machine needs Drover from its source. The error says why it can't get it.
func needsInstall(f survey.Facts, sources map[string]source, p Program) (bool, error) {
	src, ok := sources[f.Arch]
	d := f.Drover
	_, packaged := f.Packages["drover"]
	switch {
	case d.Command != "" && path.Dir(d.Command) != "/usr/sbin" && path.Dir(d.Command) != "/sbin":
		return false, fmt.Errorf("%s would hide the package's /usr/sbin/drover. Remove it", d.Command)
	case !ok && packaged && slices.Equal(release(d.Version), release(p.Version)):
		return false, nil
	case !ok:
		return false, fmt.Errorf("it is %s, and this Drover is for %s. Build the packages with make packages, and add the line: package drover_%s_%[1]s.deb",
			f.Arch, p.Arch, withoutCommit(p.Version))
	case slices.Compare(release(d.Version), release(src.version)) > 0:
		return false, fmt.Errorf("it has Drover %s, and deploy does not downgrade to %s. Use the newer one here",
			d.Version, src.version)
	case d.Damaged:
		return true, nil
	case d.Installed.Source != "":
		return d.Installed.Source != src.sha256 || d.Installed.Program != d.SHA256 || !packaged, nil
	}

	// A package of the same commit is the same Drover, although it is stripped.
	return !packaged || d.SHA256 != src.sha256 && d.Version != src.version, nil
}

func withoutCommit(version string) string {
	version, _, _ = strings.Cut(version, "+")
	return version
}

// installTask returns the task that installs or upgrades Drover. The survey has found that it is needed.
func installTask(machine string, src source) plan.Task {
	payload := "drover.deb"
	if src.sources != nil {
		payload = "program"
	}

	return plan.Task{
		Title:   "install Drover " + src.version,
		Machine: machine,
		Done:    "false",
		Script: fmt.Sprintf("state=%s source=%s payload=%s release=%s\n%s",
			plan.State, src.sha256, payload, shell.Quote(withoutCommit(src.version)), installScript),
		Manual: "# Copy Drover's package here (make packages builds it), and:\napt-get install -y ./drover_*.deb",
		Stdin: &plan.Source{Open: func() (io.ReadCloser, error) {
			r, w := io.Pipe()
			go func() { w.CloseWithError(src.writeTar(w, payload)) }()
			return r, nil
		}},
	}
}

func (src source) writeTar(w io.Writer, payload string) error {
	archive := tar.NewWriter(w)
	add := func(files fs.FS, name, as string) error {
		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()

		info, err := f.Stat()
		if err == nil {
			err = archive.WriteHeader(&tar.Header{Name: as, Size: info.Size(), Mode: 0o755})
		}
		if err == nil {
			_, err = io.Copy(archive, f)
		}

		return err
	}

	err := add(os.DirFS(filepath.Dir(src.path)), filepath.Base(src.path), payload)
	if small := smallIpvsadm(src.path); small != "" {
		err = cmp.Or(err, add(os.DirFS(filepath.Dir(small)), filepath.Base(small), "ipvsadm"))
	}

	for folder, files := range src.sources {
		err = cmp.Or(err, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			return add(files, name, path.Join(folder, name))
		}))
	}

	return cmp.Or(err, archive.Close())
}
