package backup

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// filesName is the subfolder of the --into folder that gets the restored files.
const filesName = "files"

// stageFiles stages the requested file or folder, or else all backed-up folders. A dry run only lists them.
func (r *restore) stageFiles(ctx context.Context) error {
	b := r.chain.last()
	if b.Files == nil || r.onlyTables() {
		return nil
	}

	targets := []string{r.Folder}
	if r.Folder == "" {
		targets = convert[string](b.Files.Folders)
	}

	m, err := r.manifest(ctx, r.chain)
	if err != nil {
		return err
	}

	if r.replays() {
		r.result.Notes.Add("files have no log to replay: they are as the backup found them at %s", clock(b.Started))
	}

	// Check every target before the slow unpacking begins.
	for i := range targets {
		targets[i], err = r.inManifest(m, targets[i])
		if err != nil {
			return err
		}

		if err := r.checkReplace(m, targets[i]); err != nil {
			return err
		}
	}

	for _, target := range targets {
		r.noteLinks(m, target)
		r.result.Nested = append(r.result.Nested, r.nestedTrees(target)...)

		item := Item{Kind: "folder", Name: archive.Text(target), Time: b.Started}
		if !m[target].Mode.IsDir() {
			item.Kind = "file"
		}
		if r.Into != "" {
			item.Name = archive.Text(filepath.Join(r.Into, filesName, target))
		}
		r.staged = append(r.staged, item)

		if !r.DryRun {
			if err := r.stageFolder(ctx, m, target); err != nil {
				return err
			}
		}
	}

	return nil
}

// inManifest returns path as it appears in the backup's list of files (m), following symbolic links
// if needed. It fails if the backup lacks the path.
func (r *restore) inManifest(m tree.Manifest, path string) (string, error) {
	if _, known := m[path]; !known {
		// The path may be like current/uploads, where current is a link.
		path = resolve(path)
	}

	if _, known := m[path]; !known {
		return "", fmt.Errorf("%q is not in %s: check the name, or go back further with --to or an ID",
			path, r.chain.last().ID)
	}

	return path, nil
}

// stageFolder unpacks and verifies the file or folder target. Without --into, it also plans the swap with the live
// data.
func (r *restore) stageFolder(ctx context.Context, m tree.Manifest, target string) error {
	build := func(root string) error {
		if err := r.unpackFiles(ctx, r.chain, m, root, target); err != nil {
			return err
		}
		return r.compareFiles(ctx, m, root, target, &r.result.Compared)
	}

	if r.Into != "" {
		return build(filepath.Join(r.unfinishedFolder(), filesName))
	}

	root := rootOf(r.chain.last(), target)
	live, liveRoot := r.livePath(target)

	// Unpacking the other folders may have taken hours, so check again.
	if err := r.checkReplace(m, target); err != nil {
		return err
	}

	stage, err := r.folders.Stage(live, liveRoot)
	if err != nil {
		return err
	}

	if err := build(stage.New()); err != nil {
		return err
	}

	// If the target's parents are gone too, they come back with their owners and modes.
	for target != root && !exists(filepath.Dir(live)) {
		target = filepath.Dir(target)
		live = filepath.Dir(live)
		if err := m[target].Apply(stage.New() + target); err != nil {
			return err
		}

		stage.Target = archive.Text(live)
	}

	// Excluded files are not in the backup, so they move from the live folder into the restored folder.
	excludes := tree.Excludes(convert[string](r.chain.last().Files.Exclude))
	return stage.Plan(stage.New()+target, excludes.Find(live))
}
