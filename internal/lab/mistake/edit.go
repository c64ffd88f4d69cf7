package mistake

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// An edit action changes a director's keepalived.conf, and reloads it. It keeps the old file beside the new one.
type edit []replacement

// A replacement changes each occurrence of old.
type replacement struct{ old, new string }

// after inserts lines behind each occurrence of anchor.
func after(anchor, lines string) replacement { return replacement{anchor, anchor + lines} }

// before inserts lines ahead of each occurrence of anchor.
func before(anchor, lines string) replacement { return replacement{anchor, lines + anchor} }

func (edit) fits(c lab.Config) bool { return c.Services }

// apply returns the edited text, and the changed lines as a diff shows them.
func (e edit) apply(text string) (edited string, diff []string, err error) {
	for _, r := range e {
		if !strings.Contains(text, r.old) {
			return "", nil, fmt.Errorf("expected %q, as the lab wrote it", strings.TrimSpace(r.old))
		}
		text = strings.ReplaceAll(text, r.old, r.new)
		diff = slices.Concat(diff, linesOnlyIn(r.old, r.new, "# - "), linesOnlyIn(r.new, r.old, "# + "))
	}

	return text, diff, nil
}

func linesOnlyIn(text, other, mark string) (lines []string) {
	others := strings.Split(other, "\n")
	for line := range strings.SplitSeq(text, "\n") {
		if line != "" && !slices.Contains(others, line) {
			lines = append(lines, mark+line)
		}
	}

	return lines
}

func (e edit) do(ctx context.Context, l *lab.Lab, node string) ([]string, error) {
	file := l.DirectorFile(node)
	old, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	edited, diff, err := e.apply(string(old))
	if err != nil {
		return nil, fmt.Errorf("edit %s: %w", file, err)
	}

	if err := atomicfile.Write(file+".good", old, 0o644); err != nil {
		return nil, err
	}

	if err := atomicfile.Write(file, []byte(edited), 0o644); err != nil {
		return nil, err
	}

	return slices.Concat([]string{"# edit " + file}, diff, []string{"drover reload"}), reload(ctx, l, node)
}

func (edit) undo(ctx context.Context, l *lab.Lab, node string) error {
	file := l.DirectorFile(node)
	if err := os.Rename(file+".good", file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return reload(ctx, l, node)
}

// reload makes a director read its file. A director that is stopped reads it when it starts.
func reload(ctx context.Context, l *lab.Lab, node string) error {
	current, err := lab.Open(l.Config.Name)
	if err != nil {
		return err
	}
	runsOnNode := func(p lab.ProcessStatus) bool { return p.Node == node && p.Alive }
	if !slices.ContainsFunc(current.Status().Processes, runsOnNode) {
		return nil
	}

	_, err = l.Exec(ctx, node, "drover", "reload")
	return err
}
