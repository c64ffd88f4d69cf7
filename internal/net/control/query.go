package control

import (
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"slices"
)

// readQuery fills a struct from a query. A GET may have parameters that we don't know. A DELETE may not, because with a
// misspelt filter it would delete too much.
func readQuery(r *http.Request, v reflect.Value) error {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return Invalid("", "can't read the query: %v", err)
	}

	fields := Fields(v.Type())
	for _, f := range fields {
		texts := slices.DeleteFunc(query[f.Name], func(text string) bool { return text == "" })
		delete(query, f.Name)

		if len(texts) == 0 && f.Required {
			return missing(f)
		}

		for _, text := range texts {
			if err := readParameter(text, v.FieldByIndex(f.index)); err != nil {
				return wrongValue(f, err)
			}
		}
	}

	if r.Method == http.MethodDelete {
		for name := range query {
			return unknown(name, fields)
		}
	}

	return nil
}

// readParameter parses a query parameter into v. If v is a list, it appends the value.
func readParameter(text string, v reflect.Value) error {
	if isList(v.Type()) {
		v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		v = v.Index(v.Len() - 1)
	}

	value := []byte(text)
	if isText(v.Type()) {
		value, _ = json.Marshal(text) // a string can't fail
	}

	return json.Unmarshal(value, v.Addr().Interface())
}

func isList(t reflect.Type) bool { return t.Kind() == reflect.Slice && !isText(t) }

// writeQuery encodes a struct as a URL query, with a parameter for each JSON field. A list repeats its parameter.
func writeQuery(in any) (string, error) {
	text, err := json.Marshal(in)
	if err != nil {
		return "", err
	}

	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return "", err
	}

	query := url.Values{}
	for name, value := range fields {
		var items []json.RawMessage
		if json.Unmarshal(value, &items) != nil {
			items = []json.RawMessage{value}
		}

		for _, item := range items {
			word := string(item)
			_ = json.Unmarshal(item, &word) // numbers and booleans stay as they are
			query.Add(name, word)
		}
	}

	return query.Encode(), nil
}
