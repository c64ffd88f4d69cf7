package sharedconfig

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A ShareRequest starts sharing the configuration, or shares an edit by hand.
type ShareRequest struct {
	DryRun bool   `json:"dry_run,omitempty"` // have the directors check the text, and change nothing
	Reason string `json:"reason,omitempty"`
}

// A ShareResult is the text that the directors share, or would share.
type ShareResult struct {
	Text   string   `json:"text"`             // without secrets
	Merged []string `json:"merged,omitempty"` // the directors whose own files went into it
	Edit   bool     `json:"edit,omitempty"`   // it is this director's edit by hand

	Directors []configfile.DirectorState `json:"directors"`
}

// share proposes this director's file if it was edited by hand. Otherwise it merges the files of the directors that
// don't share yet into the shared text.
func (p *Part) share(ctx context.Context, in ShareRequest) (*ShareResult, error) {
	w, v, err := p.joined(ctx)
	if err != nil {
		return nil, err
	}

	file, err := p.editor.File()
	if err != nil {
		return nil, err
	}

	by := control.CallerOf(ctx)
	result := &ShareResult{}
	what := "shared an edit of the configuration"
	next := w.successor(v, by, file.Text)

	result.Edit = v.Current.has(w.id) && !w.file.untouched(&v.Current, file.Text)
	if result.Edit {
		next.Replaces = map[string]string{w.id: digest(file.Text)}
	} else {
		if result.Merged, err = w.merge(ctx, v, next); err != nil {
			return nil, explain(err)
		}
		what = "shared the configuration of " + strings.Join(result.Merged, ", ")
	}

	result.Text = p.editor.Mask(string(next.Text))

	switch {
	case len(next.Replaces) == 0:
		what = "found nothing new to share"
	case in.DryRun:
		what = "tried whether the configuration can be shared"
		_, err = w.collectAnswers(ctx, v, next)
		if err == nil {
			w.drop(ctx, next)
		}
	default:
		err = w.change(ctx, v, next, "shareConfig", what)
	}

	control.Did(ctx, "%s", what)
	result.Directors = p.status().Directors
	return result, explain(err)
}

// untouched reports whether a file with this text has no edit by hand.
func (f *follower) untouched(current *revision, text string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return text == string(current.Text) || f.progress.wrote(text)
}

// merge collects the files of the directors that don't share yet, and makes next the merged revision. It returns their
// names.
func (w *worker) merge(ctx context.Context, v *view, next *revision) (names []string, err error) {
	collect := w.successor(v, next.By, "")
	collect.Collect = true

	answers, err := w.collectAnswers(ctx, v, collect)
	if err != nil {
		return nil, err
	}

	w.drop(ctx, collect)
	text := string(v.Current.Text)
	all := directors(w.session)
	next.Directors = map[string]string{}
	next.Replaces = map[string]string{}
	maps.Copy(next.Directors, v.Current.Directors)

	if i := slices.IndexFunc(all, w.isSelf); i > 0 { // this director's layout wins
		all[0], all[i] = all[i], all[0]
	}

	for _, m := range all {
		a, present := answers[m.ID]
		if !present || next.has(m.ID) {
			continue
		}

		ids := slices.Sorted(maps.Values(next.Directors))
		base := input.Text(text)
		own := input.Text(string(a.Text))
		switch {
		case len(ids) == 0:
			text = own
		case utf8.ValidString(base) != utf8.ValidString(own): // no editor could open the mix
			return nil, control.Conflict("the file of %s has another encoding than the others: convert all to UTF-8 with iconv", m.Name)
		case base != own && slices.ContainsFunc(all, func(o cluster.Machine) bool { return next.Directors[o.ID] == a.ID }):
			return nil, control.Conflict("%s and another director both read the lines for @%s: give each its own host name, or its own -i", m.Name, a.ID)
		default:
			text = syntax.Merge(base, slices.Compact(ids), own, a.ID)
		}

		next.Directors[m.ID] = a.ID
		next.Replaces[m.ID] = digest(string(a.Text))
		names = append(names, m.Name)
	}

	next.Text = []byte(text)
	return names, nil
}

func (w *worker) isSelf(m cluster.Machine) bool { return m.ID == w.id }
