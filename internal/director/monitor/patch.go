package monitor

import (
	"encoding/json"
	"reflect"
	"strconv"
)

// patchOf returns the JSON merge patch from an old view (was) to a new one (is): see Message.Patch. It compares the Go
// values, because a large site's view is megabytes of JSON, too much to write and parse each second.
func patchOf(was, is *View) map[string]any {
	if patch := diffStructs(reflect.ValueOf(was).Elem(), reflect.ValueOf(is).Elem()); patch != nil {
		return patch
	}
	return object{}
}

// An object is a patch for a JSON object or array: it holds the members that have changed. It is nil if none has.
type object map[string]any

func (o *object) set(name string, patch any) {
	if *o == nil {
		*o = object{}
	}
	(*o)[name] = patch
}

// diff compares an old and a new value, and returns the patch if they differ. An invalid reflect.Value stands for a
// JSON value that is absent or null.
func diff(was, is reflect.Value) (patch any, changed bool) {
	was, is = indirect(was), indirect(is)
	var members object
	switch {
	case !is.IsValid():
		return nil, was.IsValid()
	case !was.IsValid():
		return is.Interface(), true
	case was.Type() != is.Type() || shapeOf(is.Type()).opaque:
		return diffJSON(was, is)
	case shapeOf(is.Type()).scalar:
		if was.Equal(is) {
			return nil, false
		}
		return is.Interface(), true
	case is.Kind() == reflect.Struct:
		members = diffStructs(was, is)
	case is.Kind() == reflect.Map:
		members = diffMaps(was, is)
	case was.Len() != is.Len():
		return is.Interface(), true
	default:
		members = diffLists(was, is)
	}

	return members, members != nil
}

func indirect(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}

	if (v.Kind() == reflect.Map || v.Kind() == reflect.Slice) && v.IsNil() {
		return reflect.Value{}
	}

	return v
}

func diffStructs(was, is reflect.Value) (members object) {
	for _, f := range shapeOf(is.Type()).fields {
		if patch, changed := diff(f.of(was), f.of(is)); changed {
			members.set(f.name, patch)
		}
	}
	return members
}

func diffMaps(was, is reflect.Value) (members object) {
	for key, value := range is.Seq2() {
		if patch, changed := diff(was.MapIndex(key), value); changed {
			members.set(key.String(), patch)
		}
	}

	for key := range was.Seq() {
		if !is.MapIndex(key).IsValid() {
			members.set(key.String(), nil)
		}
	}

	return members
}

func diffLists(was, is reflect.Value) (members object) {
	for i := range is.Len() {
		if patch, changed := diff(was.Index(i), is.Index(i)); changed {
			members.set(strconv.Itoa(i), patch)
		}
	}
	return members
}

// diffJSON compares two values by encoding and parsing their JSON. It is the slow path, for values that differ in type
// or have a custom encoding.
func diffJSON(was, is reflect.Value) (patch any, changed bool) {
	var parsed [2]any
	for i, v := range []reflect.Value{was, is} {
		if text, err := json.Marshal(v.Interface()); err != nil || json.Unmarshal(text, &parsed[i]) != nil {
			return is.Interface(), true // encode reports it
		}
	}

	if reflect.TypeOf(parsed[0]) != reflect.TypeOf(parsed[1]) {
		return parsed[1], true
	}

	return diff(reflect.ValueOf(parsed[0]), reflect.ValueOf(parsed[1]))
}
