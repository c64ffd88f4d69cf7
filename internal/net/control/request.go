package control

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
)

// largestRequest is the default limit for the size of a request body, in bytes.
const largestRequest = 1 << 20

// A Field describes a struct field under its JSON name. It is required unless its tag has omitempty or omitzero.
type Field struct {
	Name     string
	Required bool
	Type     reflect.Type
	index    []int
}

// Fields lists the fields of a struct, including the fields of embedded structs. Other types have none.
func Fields(t reflect.Type) []Field {
	if t.Kind() != reflect.Struct {
		return nil
	}

	var fields []Field
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.IsExported() && name != "-" && (!f.Anonymous || name != "") {
			fields = append(fields, Field{cmp.Or(name, f.Name), !strings.Contains(options, "omit"), f.Type, f.Index})
		}
	}

	return fields
}

// HasBody reports whether requests with this HTTP method carry their values in the body. GET, HEAD and DELETE use the
// query.
func HasBody(method string) bool {
	return method != http.MethodGet && method != http.MethodHead && method != http.MethodDelete
}

// Read decodes a request's JSON body into v. It rejects unknown fields, and reads at most 1 MiB.
func Read(w http.ResponseWriter, r *http.Request, v any) error {
	if err := decode(input.NewReader(http.MaxBytesReader(w, r.Body, largestRequest)), v); err != nil {
		return Invalid("", "expected JSON: %v", err)
	}
	return nil
}

func decode(r io.Reader, v any) error {
	decoder := json.NewDecoder(r)
	decoder.DisallowUnknownFields()
	return decoder.Decode(v)
}

func readRequest(w http.ResponseWriter, r *http.Request, limit int64, in any) error {
	if _, none := in.(*None); none {
		return nil
	}

	v := reflect.ValueOf(in).Elem()
	switch {
	case !HasBody(r.Method):
		return readQuery(r, v)
	case v.Kind() != reflect.Struct:
		return Read(w, r, in)
	}

	var given map[string]json.RawMessage
	err := decode(input.NewReader(http.MaxBytesReader(w, r.Body, cmp.Or(limit, largestRequest))), &given)
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return Refuse(http.StatusRequestEntityTooLarge, fmt.Sprintf("the request is too large: expected at most %d bytes", large.Limit))
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return Invalid("", "expected a JSON object in the request's body")
	}

	return readFields(given, v)
}

// readFields decodes one field at a time, so that an error can name its field.
func readFields(given map[string]json.RawMessage, v reflect.Value) error {
	fields := Fields(v.Type())
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.IndexFunc(fields, func(f Field) bool { return strings.EqualFold(f.Name, name) })
		if i < 0 {
			return unknown(name, fields)
		}

		f := &fields[i]
		if err := decode(bytes.NewReader(given[name]), v.FieldByIndex(f.index).Addr().Interface()); err != nil {
			return wrongValue(*f, err)
		}

		f.Required = f.Required && string(given[name]) == "null" && f.Type.Kind() != reflect.Slice &&
			f.Type.Kind() != reflect.Map && f.Type.Kind() != reflect.Pointer
	}

	for _, f := range fields {
		if f.Required {
			return missing(f)
		}
	}

	return nil
}
