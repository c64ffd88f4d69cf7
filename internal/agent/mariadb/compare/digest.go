package compare

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"
)

// A Digest is a manifest in a form that can be stored. It shows which objects differ, but not how.
type Digest struct {
	Start  time.Time         `json:"start"`
	Hashes map[string]string `json:"hashes"` // by Object.String
}

// Digest leaves out the values of sequences.
func (m *Manifest) Digest() Digest {
	d := Digest{m.Start, map[string]string{}}
	for o, text := range m.catalog {
		for _, s := range m.sums[o] {
			if s.kind != "SEQUENCE" {
				text += fmt.Sprint(s.checksum)
			}
		}
		d.Hashes[o.String()] = fmt.Sprintf("%.12x", sha256.Sum256([]byte(text)))
	}

	return d
}

// Check returns the objects of the digest that s lacks, or has in another form.
func (d Digest) Check(ctx context.Context, s Session, scope Scope) (differing []string, err error) {
	m := Manifest{Scope: scope}
	m.Start = d.Start

	if err := m.ReadDefinitions(ctx, s); err != nil {
		return nil, err
	}

	for o := range m.listed {
		if err := m.ReadRows(ctx, s, o.Database, o.Name, func() error { return nil }); err != nil {
			return nil, err
		}
	}

	now := m.Digest().Hashes
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.Hashes)), func(name string) bool {
		return now[name] == d.Hashes[name]
	}), nil
}
