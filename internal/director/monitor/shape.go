package monitor

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// A shape says how encoding/json writes a Go type.
type shape struct {
	scalar bool    // it is one string, number or boolean, and == compares it
	opaque bool    // it has a custom encoding
	fields []field // the members, for a struct that is neither scalar nor opaque
}

// A field describes how encoding/json writes one field of a Go struct: its JSON name, and when it is omitted.
type field struct {
	name                string
	index               []int
	omitEmpty, omitZero bool
}

var shapes sync.Map // reflect.Type to *shape

func shapeOf(t reflect.Type) *shape {
	if s, ok := shapes.Load(t); ok {
		return s.(*shape)
	}

	s := &shape{}
	switch kind := t.Kind(); {
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		s.scalar = t.Comparable()
		s.opaque = !t.Comparable()
	case t.Implements(reflect.TypeFor[json.Marshaler]()):
		s.opaque = true
	case kind == reflect.Struct:
		s.fields = fieldsOf(t, nil)
	case kind == reflect.Map:
		s.opaque = t.Key().Kind() != reflect.String
	case kind == reflect.Slice || kind == reflect.Array:
		s.opaque = t.Elem().Kind() == reflect.Uint8
	default:
		s.scalar = true
	}

	shapes.Store(t, s)
	return s
}

// fieldsOf lists the fields of a struct, including the fields of the structs that it embeds.
func fieldsOf(t reflect.Type, outer []int) (fields []field) {
	for f := range t.Fields() {
		tag := strings.Split(f.Tag.Get("json"), ",")
		index := slices.Concat(outer, f.Index)

		inner := f.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}

		switch {
		case f.Anonymous && tag[0] == "" && inner.Kind() == reflect.Struct:
			fields = append(fields, fieldsOf(inner, index)...)
		case f.IsExported() && tag[0] != "-":
			fields = append(fields, field{cmp.Or(tag[0], f.Name), index, slices.Contains(tag[1:], "omitempty"), slices.Contains(tag[1:], "omitzero")})
		}
	}

	return fields
}

// of returns this field's value in the given struct (parent), or an invalid reflect.Value if
// encoding/json omits the field.
func (f *field) of(parent reflect.Value) reflect.Value {
	v, err := parent.FieldByIndexErr(f.index)
	if err != nil || f.omitZero && v.IsZero() || f.omitEmpty && isEmpty(v) {
		return reflect.Value{}
	}
	return v
}

func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Map, reflect.Slice, reflect.Array:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}

	return v.IsZero()
}
