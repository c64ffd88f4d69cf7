package filesync

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
)

// A renamed folder must not vanish before its new name is there, nor .maintenance before the update.
func TestDeletionsGoLastUnlessTheyAreInTheWay(t *testing.T) {
	var offers []replica.Offer
	for name, kind := range map[string]disk.Kind{
		".maintenance": disk.Gone, "old": disk.Gone, "old/f": disk.Gone, "new": disk.Folder, "new/f": disk.File,
		"file": disk.File, "file/d": disk.Gone, "file/d/f": disk.Gone, "link": disk.Symlink, "link/f": disk.Gone,
		"new/stale": disk.Gone,
	} {
		offers = append(offers, replica.Offer{Path: name, Record: replica.Record{Entry: disk.Entry{Kind: kind}}})
	}

	for merge, want := range map[bool][]string{
		true:  {"link/f file/d/f file/d", "file new new/f", "link", "old/f old new/stale .maintenance"},
		false: {"file new new/f", "link", ".maintenance file/d file/d/f link/f new/stale old old/f"},
	} {
		var tr tree
		tr.Merge = merge

		var got []string
		for _, batch := range tr.batches(offers) {
			var names []string
			for _, o := range batch {
				names = append(names, o.Path)
			}
			got = append(got, strings.Join(names, " "))
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("merge %v (-want +got):\n%s", merge, diff)
		}
	}
}

func TestRefusedFileHoldsNoLinkBack(t *testing.T) {
	current := replica.Offer{Path: "current", Record: replica.Record{Entry: disk.Entry{Kind: disk.Symlink, Data: "releases/2"}}}
	for reason, want := range map[string]bool{replica.ErrSetuid.Error(): false, "no space left on device": true} {
		s := sender{link: &link{failed: map[string]string{"releases/2/tool": reason}}}
		if got := s.mustWait(current); got != want {
			t.Errorf("%s: got %v, want %v", reason, got, want)
		}
	}
}
