package config

import (
	"maps"
	"reflect"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Part defines one of Drover's own blocks in drover { }. Each part is a package below package parts, which
// lists them all.
type Part struct {
	Keyword string
	Help    string // its remark on the page of keywords
	// Sections returns the keywords of its blocks, for that page.
	Sections func() []keyword.Section
	// ShowErrors puts the first error of each block into Config.LeftOut, and so into the status.
	ShowErrors bool
	// Begin is called once by each Load, whether the file has the block or not.
	Begin func(*Builder) PartBuilder
	// Write adds the part's settings, if there are any, to what WriteText and WriteJSON print.
	Write func(*Writer, *Config)
}

// A PartBuilder reads the blocks of one part in one file, and stores the result with Set.
type PartBuilder interface {
	// Read is called with each block, in the file's order.
	Read(*syntax.Statement)
	// Finish is called at each stage, in the order of the parts.
	Finish(Stage)
}

// A Stage is a point in the work that Load does after it has read the whole file.
type Stage int

const (
	BeforeServers Stage = iota // a part may call AddTemplate
	AfterServers               // Config.VirtualServers is filled
	AfterVRRP                  // so is Config.VRRP; a part may change and remove virtual servers
	AfterParts                 // the virtual servers are final
)

func (b *Builder) beginParts(parts []*Part) {
	b.drover = droverKeywords(parts)
	for _, p := range parts {
		b.parts = append(b.parts, p.Begin(b))
	}
}

func (b *Builder) finishParts(stage Stage) {
	for _, part := range b.parts {
		part.Finish(stage)
	}
}

// Get returns the settings of type T that a part has stored, or the zero T.
func Get[T any](c *Config) T {
	settings, _ := c.settings[reflect.TypeFor[T]()].(T)
	return settings
}

// Set stores a part's settings under their type, and returns c. Copies of c keep theirs.
func Set[T any](c *Config, settings T) *Config {
	all := map[reflect.Type]any{}
	maps.Copy(all, c.settings)
	all[reflect.TypeFor[T]()], c.settings = settings, all
	return c
}
