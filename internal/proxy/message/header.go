package message

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// A Field is one line of a header.
type Field struct {
	Name     string // canonical, as in Content-Type
	Value    string
	Spelling string // of the name in HTTP/1; empty if the sender had none
}

// Spelled returns the name for HTTP/1.
func (f *Field) Spelled() string {
	if f.Spelling != "" {
		return f.Spelling
	}
	return f.Name
}

// A Header has fields in their order. Its methods take canonical names. A search through a few
// fields is faster than a map.
type Header []Field

// HeaderOf returns the fields of an http.Header, sorted by name.
func HeaderOf(m map[string][]string) Header {
	h := make(Header, 0, len(m)+2)
	for name, values := range m {
		for _, value := range values {
			h.Add(name, value)
		}
	}

	slices.SortStableFunc(h, func(a, b Field) int { return cmp.Compare(a.Name, b.Name) })
	return h
}

// Map returns the fields for an http.Header.
func (h Header) Map() map[string][]string {
	m := make(map[string][]string, len(h))
	for _, f := range h {
		m[f.Name] = append(m[f.Name], f.Value)
	}
	return m
}

func (h Header) index(name string) int {
	for i := range h {
		if h[i].Name == name {
			return i
		}
	}
	return -1
}

// Has reports whether there is a field with this name.
func (h Header) Has(name string) bool { return h.index(name) >= 0 }

// Get returns the first value of a name, or "".
func (h Header) Get(name string) string {
	if i := h.index(name); i >= 0 {
		return h[i].Value
	}
	return ""
}

// Count returns the number of fields with this name.
func (h Header) Count(name string) (n int) {
	for range h.Values(name) {
		n++
	}
	return n
}

// Values returns the values of a name.
func (h Header) Values(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range h {
			if h[i].Name == name && !yield(h[i].Value) {
				return
			}
		}
	}
}

// Join returns the values of a name as one. It allocates only for several.
func (h Header) Join(name, separator string) string {
	i := h.index(name)
	switch {
	case i < 0:
		return ""
	case !h[i+1:].Has(name):
		return h[i].Value
	}

	return strings.Join(slices.Collect(h.Values(name)), separator)
}

// Tokens returns the elements of a name's lists with commas, without the empty ones.
func (h Header) Tokens(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range h {
			if h[i].Name != name {
				continue
			}

			for rest := h[i].Value; rest != ""; {
				var token string
				token, rest, _ = strings.Cut(rest, ",")
				token = Trim(token)
				if token != "" && !yield(token) {
					return
				}
			}
		}
	}
}

// HasToken reports whether a name's lists have a word of ASCII, in any case.
func (h Header) HasToken(name, word string) bool {
	for token := range h.Tokens(name) {
		if IsWord(token, word) {
			return true
		}
	}
	return false
}

// IsWord compares a text with a word of ASCII, in any case. EqualFold alone takes the Kelvin sign for a K.
func IsWord(text, word string) bool { return len(text) == len(word) && strings.EqualFold(text, word) }

// Add appends a field.
func (h *Header) Add(name, value string) { *h = append(*h, Field{Name: name, Value: value}) }

// Set replaces all values of a name with one, at the position of the first.
func (h *Header) Set(name, value string) {
	i := h.index(name)
	if i < 0 {
		h.Add(name, value)
		return
	}

	rest := (*h)[i+1:]
	rest.Del(name)
	(*h)[i].Value = value
	*h = (*h)[:i+1+len(rest)]
}

// Del removes the fields with this name.
func (h *Header) Del(name string) {
	if h.Has(name) {
		h.DeleteFunc(func(other string) bool { return other == name })
	}
}

// DeleteFunc removes the fields whose names match.
func (h *Header) DeleteFunc(match func(name string) bool) {
	kept := 0
	for i := range *h {
		if match((*h)[i].Name) {
			continue
		}
		if kept < i {
			(*h)[kept] = (*h)[i]
		}

		kept++
	}

	clear((*h)[kept:])
	*h = (*h)[:kept]
}

// Update replaces the values of all names that other has.
func (h *Header) Update(other Header) {
	h.DeleteFunc(other.Has)
	*h = append(*h, other...)
}

// Reset removes all fields. It keeps their memory, unless that is unusually large.
func (h *Header) Reset() {
	clear(*h)
	*h = (*h)[:0]
	if cap(*h) > 128 {
		*h = nil
	}
}

// Clone returns a copy that outlives the request.
func (h Header) Clone() Header {
	size := 0
	for _, f := range h {
		size += len(f.Name) + len(f.Value) + len(f.Spelling)
	}

	text := Text{block: make([]byte, 0, size)}
	clone := make(Header, len(h))
	for i, f := range h {
		clone[i] = Field{text.Concat(f.Name), text.Concat(f.Value), text.Concat(f.Spelling)}
	}

	return clone
}
