package replica

import (
	"testing"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
)

func TestBeats(t *testing.T) {
	// record returns a record whose own write is the first that it has seen.
	record := func(kind disk.Kind, version int64, seen Vector) Record {
		writer := string(seen[:1])
		return Record{Entry: disk.Entry{Kind: kind}, Version: version, Write: Write{writer, seen.numbers()[writer]}, Seen: seen}
	}

	found := record(disk.File, 5, "b:1")
	chmod := record(disk.File, 9, "b:1 a:1")
	later := record(disk.Folder, 1, "a:1")

	found.Found = true
	chmod.Edit = Write{"a", 1}
	later.Mtime = 1

	for _, row := range []struct {
		name          string
		winner, loser Record
	}{
		{"it has seen the other", record(disk.Gone, 1, "a:1 b:1"), record(disk.Folder, 9, "b:1")},
		{"a folder and a file", record(disk.Folder, 1, "a:1"), record(disk.File, 9, "b:1")},
		{"an edit and a deletion", record(disk.File, 1, "a:1"), record(disk.Gone, 9, "b:1")},
		{"the higher version", record(disk.File, 2, "a:1"), record(disk.File, 1, "b:1")},
		{"equal versions", record(disk.File, 1, "b:1"), record(disk.File, 1, "a:1")},
		{"each has seen the other", record(disk.Gone, 2, "a:1 b:1"), record(disk.File, 1, "b:1 a:1")},
		{"a deletion and an older found file", record(disk.Gone, 6, "a:1"), found},
		{"a found file and an older deletion", found, record(disk.Gone, 4, "a:1")},
		{"a deletion and a chmod", record(disk.Gone, 1, "a:2"), chmod},
		{"a chmod of an edit that the deleter missed", chmod, record(disk.Gone, 10, "c:1")},
		{"the later time of one folder", later, record(disk.Folder, 9, "a:1")},
	} {
		equal(t, row.name, []bool{true, false}, []bool{row.winner.beats(row.loser), row.loser.beats(row.winner)})
	}
}

func TestJoin(t *testing.T) {
	a, b := Write{"a", 1}, Write{"b", 1}
	winner := Record{Version: 2, Born: 7, Write: a, Seen: "a:1"}
	loser := Record{Version: 1, Write: b, Seen: "b:1"}
	touched := Record{Entry: disk.Entry{Mtime: 1}, Version: 2, Write: a, Seen: "a:1"}
	for _, row := range []struct {
		name               string
		ours, theirs, want Record
	}{
		{"the winner's server changes nothing", winner, loser, winner},
		{"the loser's server joins the vectors", loser, winner, Record{Version: 2, Born: 7, Write: a, Seen: "a:1 b:1"}},
		{"one write keeps the later time", touched, winner, touched},
		{"one write keeps the greater age", winner, Record{Write: a, Seen: "a:1"}, Record{Version: 2, Write: a, Seen: "a:1"}},
	} {
		equal(t, row.name, row.want, join(row.ours, row.theirs))
	}
}

func TestReplaces(t *testing.T) {
	for seen, want := range map[[2]Vector]bool{
		{"a:1 b:1", "b:1"}: true, {"a:1", "a:1 b:1"}: false, {"a:1", "b:1"}: false, {"a:1 b:1", "a:1 b:1"}: false,
	} {
		a := Record{Write: Write{"a", 1}, Seen: seen[0]}
		b := Record{Write: Write{"b", 1}, Seen: seen[1]}
		equal(t, string(seen[0]+" and "+seen[1]), want, a.replaces(b))
	}
}
