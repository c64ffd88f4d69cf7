package site

import (
	"encoding/json"
	"fmt"
)

// recordFormat is the version of a site as the machines store it.
const recordFormat = 1

type record struct {
	Format int
	Site
}

// Record returns the site as the machines store it: one line of JSON. It leaves out what differs
// between administrators.
func (s Site) Record() string {
	s.Packages = nil
	if s.App == Folder {
		s.Folder = ""
	}
	text, _ := json.Marshal(record{recordFormat, s}) // these types can't fail
	return string(text)
}

// ParseRecord is the reverse of Record.
func ParseRecord(text string) (*Site, error) {
	var r record
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return nil, err
	}

	if r.Format != recordFormat {
		return nil, fmt.Errorf("it has format %d: use a newer Drover", r.Format)
	}

	for _, name := range r.Names() { // they go into the files of other machines
		if plain, err := ParseDomain(name); err != nil || plain != name {
			return nil, fmt.Errorf("it has the name %q, which is not valid", name)
		}
	}

	return &r.Site, nil
}
