package firewall

import (
	"bytes"
	"fmt"
	"strings"
)

// lookup returns a condition that holds if the keys, concatenated, are among the values on the right side.
func (b *nftBuilder) lookup(keys []nftKey, right any) condition {
	s := b.namedSet(right)
	id := ""
	if s != nil {
		for _, k := range keys {
			id += fmt.Sprint(k.name, k.mask, " ")
		}
		if c, ok := s.parsed[id]; ok {
			return c
		}
	}

	var c condition
	switch elements, problem := b.elements(right); {
	case problem != "":
		c = unknown("%s", problem)
	case len(keys) == 1:
		c = b.among(keys[0], elements)
	default:
		c = b.amongTuples(keys, elements)
	}

	if s != nil {
		if s.parsed == nil {
			s.parsed = map[string]condition{}
		}
		s.parsed[id] = c
	}

	return c
}

func (b *nftBuilder) namedSet(right any) *nftSet {
	if name := str(right); strings.HasPrefix(name, "@") {
		return b.set(b.from, name)
	}
	return nil
}

// elements returns the elements of a named or anonymous set or map, or a single value as a list of one. It returns a
// problem for a set whose elements come and go without the operator.
func (b *nftBuilder) elements(right any) (elements []any, problem string) {
	if kind, body := only(right); kind == "set" {
		return list(body), ""
	}

	if !strings.HasPrefix(str(right), "@") {
		return []any{right}, ""
	}

	s := b.namedSet(right)
	switch {
	case s == nil:
		return nil, "nft does not list the set " + str(right)
	case s.changing, bytes.Contains(s.Flags, []byte("timeout")), bytes.Contains(s.Flags, []byte("dynamic")),
		s.Stmt != nil && !bytes.Contains(s.Stmt, []byte("counter")):
		return nil, "the set " + str(right) + " " + changingSet
	}

	elements = list(b.tree(s.Elem))
	b.left.spend(len(s.Elem) / 1024) // for the work, in case many rules can't use the result
	return elements, ""
}

// plainElement removes an element's comment and counter. It returns nil for an element with a timeout or a limit.
func plainElement(e any) any {
	kind, body := only(e)
	if kind != "elem" {
		return e
	}

	attributes, _ := body.(map[string]any)
	for name := range attributes {
		if name != "val" && name != "comment" && name != "counter" {
			return nil
		}
	}

	return attributes["val"]
}

// among returns a condition that holds if the key is one of the elements.
func (b *nftBuilder) among(k nftKey, elements []any) condition {
	c := condition{field: k.field, mask: k.mask, values: &values{}}
	fixed, isConstant := nftConstants[k.name]
	if isConstant {
		c.field = inInterface // compared as a name
	}

	for _, e := range elements {
		before := c.size()
		if !c.addElement(plainElement(e)) || !b.left.spend(c.size()-before) {
			return unknown("it matches what Drover can't (%s)", k.name)
		}
	}

	switch {
	case isConstant:
		result := always(c.hasName(fixed))
		if strings.HasPrefix(k.name, "meta oif") {
			result.out = c.values
		}
		return result
	case len(elements) == 0:
		return always(false)
	}

	return c
}

// amongTuples returns a condition that holds if the concatenated keys are one of the elements.
func (b *nftBuilder) amongTuples(keys []nftKey, elements []any) condition {
	c := condition{field: anyOf, values: &values{}}
	for _, e := range elements {
		parts := list(get(plainElement(e), "concat"))
		if len(parts) != len(keys) || !b.left.spend(len(keys)) {
			return unknown("its set has an element that Drover can't read")
		}

		tuple := make([]condition, len(keys))
		for i, k := range keys {
			tuple[i] = b.among(k, parts[i:i+1])
		}

		c.alternatives = append(c.alternatives, tuple)
	}

	return c
}

// addElement adds a value, a prefix or a range, and reports whether it could read it.
func (c condition) addElement(e any) bool {
	first, last := e, e
	kind, body := only(e)
	if ends := list(body); kind == "range" && len(ends) == 2 {
		first, last = ends[0], ends[1]
	}

	switch c.field {
	case unknownField:
		return false

	case source, destination:
		switch kind {
		case "prefix":
			return c.addAddresses(str(get(body, "addr")) + "/" + str(get(body, "len")))
		case "range":
			return c.addAddresses(str(first) + "-" + str(last))
		}

		return c.addAddresses(str(e))

	case inInterface:
		name := str(e)
		c.names = append(c.names, name)
		return name != "" && name != "*" && !strings.Contains(name, `\`)
	}

	from, okFrom := nftBits(c.field, first)
	to, okTo := nftBits(c.field, last)
	c.spans = append(c.spans, span{from, to})

	inexact := kind == "range" && c.field == protocol && (from == otherProtocol || to == otherProtocol)
	return okFrom && okTo && from <= to && !inexact
}
