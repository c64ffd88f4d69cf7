package replica

import (
	"reflect"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

// During a rename both names exist for a moment. The next rename needs the one that stays, or the file is sent again.
func TestContentOutlivesOneOfItsNames(t *testing.T) {
	video := disk.Entry{Kind: disk.File, Size: deltaSize, Data: "hash"}
	for gone, stays := range map[string]string{"a": "b", "b": "a"} {
		x := newIndex()
		x.setDisk(x.node("a"), video, disk.Stamp{})
		x.setDisk(x.node("b"), video, disk.Stamp{})
		x.setDisk(x.node(gone), disk.Entry{}, disk.Stamp{})
		if x.holder(video.Data) != x.node(stays) {
			t.Errorf("without %s, %s does not hold the content", gone, stays)
		}

		x.setDisk(x.node(stays), disk.Entry{}, disk.Stamp{})
		if len(x.contents) != 0 {
			t.Errorf("no file is left, but the index has %v", x.contents)
		}
	}
}

func TestIndexKeepsNothingOfAFileWithoutARecord(t *testing.T) {
	x := newIndex()
	x.setDisk(x.node("d/f"), disk.Entry{Kind: disk.File}, disk.Stamp{})
	x.setDisk(x.node("d/f"), disk.Entry{}, disk.Stamp{})
	clear(x.unsaved)
	if !reflect.DeepEqual(x, newIndex()) {
		t.Errorf("got %+v, want an empty index", x)
	}
}
