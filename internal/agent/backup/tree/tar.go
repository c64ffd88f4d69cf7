package tree

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// The files that Pack leaves in the folder Job.Memory for the next incremental backup: tar's
// snapshot file and the manifest.
const (
	snapshotFile = "files.snar"
	manifestFile = "files.jsonl"
)

// common are the options for tar that both Pack and Unpack use.
var common = []string{
	"--file=-", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--no-unquote", "--blocking-factor=128",
}

// A Base is what a later backup needs to know about an earlier one. The zero Base produces a full backup.
type Base struct {
	snapshot snapshot
	manifest Manifest
}

// Total returns the number of files in the earlier backup that b describes, and their size in bytes.
func (b Base) Total() (files int, bytes int64) { return b.manifest.Total("/") }

// Forget returns a copy of b without tar's snapshot, so tar reads every file again.
func (b Base) Forget() Base { return Base{manifest: b.manifest} }

// LoadBase reads what an incremental backup needs to know about an earlier one: tar's snapshot file
// and the manifest. The argument is the folder in which that backup left them (Job.Memory).
func LoadBase(memory string) (Base, error) {
	text, err := os.ReadFile(filepath.Join(memory, snapshotFile))
	if err != nil {
		return Base{}, err
	}

	s, err := parseSnapshot(string(text))
	if err != nil {
		return Base{}, err
	}

	f, err := os.Open(filepath.Join(memory, manifestFile))
	if err != nil {
		return Base{}, err
	}
	defer f.Close()

	m := Manifest{}
	return Base{*s, m}, m.Read(f)
}

// A Job is one run of tar.
type Job struct {
	Folders []string // absolute, without symbolic links
	Exclude Excludes
	Base    Base
	Memory  string                         // a local folder for what LoadBase reads
	Begin   func(bytes int64) tool.Counter // gets an estimate of the archive's size
}

// Packed is the result of writing an archive: its manifest, and tar's complaints about changed and unreadable files.
type Packed struct {
	Manifest Manifest
	Changed  []string // tar's lines about files that changed while it read them
	Failed   []string // its lines about files that it could not read
}

// Pack runs tar on the job's folders and writes the archive to w. It returns ErrRenamed if a
// concurrent rename has made the incremental archive impossible to unpack.
func (j Job) Pack(ctx context.Context, w io.Writer) (p Packed, err error) {
	bytes, snapshot := j.Base.snapshot.survey(j.Folders, j.Exclude, j.Base.manifest)
	snar := filepath.Join(j.Memory, snapshotFile)
	if err := os.WriteFile(snar, []byte(snapshot), 0o600); err != nil {
		return p, err
	}

	arguments := slices.Concat([]string{
		"--create", "--format=posix", "--acls", "--sparse", "--sparse-version=1.0", "--no-check-device", "--listed-incremental=" + snar,
		"--warning=no-file-ignored", "--warning=no-file-removed", "--directory=/",
	}, common, j.Exclude.Arguments(), []string{"--no-wildcards", "--"})

	for _, folder := range j.Folders {
		arguments = append(arguments, folder[1:])
	}

	cmd := tool.Command(ctx, "tar", arguments...)
	err = tool.Pipe(func(out io.Writer) error {
		cmd.Stdout = out
		return finished(cmd)
	}, func(r io.Reader) (err error) {
		r = io.TeeReader(r, io.MultiWriter(w, j.Begin(bytes)))
		p.Manifest, err = note(r, j.Base.manifest, j.Folders)
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		return err
	})
	if err != nil {
		return p, err
	}

	p.sort(cmd.Log())

	f, err := os.Create(filepath.Join(j.Memory, manifestFile))
	if err != nil {
		return p, err
	}

	return p, errors.Join(p.Manifest.Write(f), f.Sync(), f.Close(), atomicfile.Sync(snar))
}

// carriedOn is tar's last line when it had trouble with some files and did all the others.
const carriedOn = "tar: Exiting with failure status due to previous errors\n"

// finished runs tar and returns nil if tar reached the end, even if some files changed or could not be read.
func finished(cmd *tool.Cmd) error {
	err := cmd.Run()
	if cmd.ProcessState.ExitCode() == 1 || strings.HasSuffix(cmd.Log(), carriedOn) {
		return nil
	}
	return err
}

func (p *Packed) sort(log string) {
	for line := range strings.Lines(strings.TrimSuffix(log, carriedOn)) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasSuffix(line, "No such file or directory"), strings.HasSuffix(line, "Not a directory"): // the site deleted it
		case strings.Contains(line, ": Cannot ") && !strings.Contains(line, ": Warning: "), strings.Contains(line, ": Read error"):
			p.Failed = append(p.Failed, line)
		default:
			p.Changed = append(p.Changed, line)
		}
	}
}

// ErrLinkOutside says that a file is a hard link to another file that was not unpacked.
var ErrLinkOutside = errors.New("a hard link leads out of the folder")

// Unpack unpacks an archive into the folder root, where the backups that it builds on are already
// unpacked. It takes only what is at or below the path top. It is no error if the archive lacks
// that path. After the last archive, call Manifest.SetAttributes.
func Unpack(ctx context.Context, r io.Reader, root, top string) error {
	arguments := []string{
		"--extract", "--incremental", "--same-permissions", "--read-full-records", "--warning=no-timestamp",
	}
	arguments = append(arguments, common...)
	if top != "/" {
		arguments = append(arguments, "--no-wildcards", "--", top[1:])
	}

	cmd := tool.Command(ctx, "tar", arguments...)
	cmd.Stdin = r
	cmd.Dir = root

	err := cmd.Run()
	log := cmd.Log()
	if top != "/" && strings.Contains(log, ": Cannot hard link to ") {
		return ErrLinkOutside
	}

	// Any line besides these two is about a real error.
	onlyTopMissing := strings.HasSuffix(log, ": Not found in archive\n"+carriedOn) && strings.Count(log, "\n") == 2
	if onlyTopMissing {
		return nil
	}

	return err
}
