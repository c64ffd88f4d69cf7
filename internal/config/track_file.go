package config

import (
	"math"
	"os"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A trackFile is a track_file block.
type trackFile struct {
	path      string
	weight    int
	reverse   bool
	initial   *int
	overwrite bool
	weightSet bool
	order     int // among the track_file blocks
}

var trackFileKeywords = keyword.Table[Builder]{
	parse.Row("file", "", func(b *Builder, s *syntax.Statement) {
		if b.file.path != "" {
			b.Errorf(s, "it is already set: this one is ignored")
			return
		}
		b.file.path = b.Text(s)
	}),
	parse.Row("weight", "", func(b *Builder, s *syntax.Statement) {
		if b.file.weightSet {
			b.Errorf(s, "it is already set: this one is ignored")
			return
		}

		if n, reverse, ok := b.Weight(s, s.Values(), 254); ok {
			b.file.weight = n
			b.file.reverse = reverse
			b.file.weightSet = true
		}
	}),
	parse.Row("init_file",
		"writes 0 or the given number to a missing file when the director starts; with overwrite also to an existing one",
		func(b *Builder, s *syntax.Statement) {
			n := 0
			for _, word := range s.Values() {
				if word == "overwrite" {
					b.file.overwrite = true
					continue
				}

				var ok bool
				n, ok = b.NumberIn(s, word, -math.MaxInt32, math.MaxInt32)
				if !ok {
					return
				}
			}

			b.file.initial = &n
		}),
}

// InitialNumber returns the number that init_file would write to the file at path, if the director started now.
func (c *Config) InitialNumber(path string) (number int, written bool) {
	for _, f := range c.Files {
		if f.Path != path {
			continue
		}

		if _, err := os.Lstat(path); f.Overwrite || err != nil && !written {
			number = f.Number
			written = true
		}
	}

	return number, written
}

func (b *Builder) readTrackFile(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	b.file = &trackFile{weight: 1, order: len(b.files)}
	parse.BlockOrEmpty(b, "track_file", trackFileKeywords, s)

	if b.file.path == "" {
		b.Errorf(s, "%s: no file", name)
	} else {
		b.files[name] = b.file
		if b.file.initial != nil {
			b.Config.Files = append(b.Config.Files, InitFile{b.file.path, *b.file.initial, b.file.overwrite})
		}
	}

	b.file = nil
}
