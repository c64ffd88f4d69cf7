package cluster

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
)

// unmarshalWith decodes an object into known, and sets unknown to the fields that known has no tag for.
func unmarshalWith[T any](data []byte, known *T, unknown *map[string]json.RawMessage) error {
	if err := json.Unmarshal(data, known); err != nil {
		return err
	}

	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil {
		return err
	}

	for field := range reflect.TypeFor[T]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		delete(fields, name)
	}

	*unknown = nil
	if len(fields) > 0 {
		*unknown = fields
	}

	return nil
}

// marshalWith encodes known as an object, with the unknown fields added.
func marshalWith(known any, unknown map[string]json.RawMessage) ([]byte, error) {
	data, err := json.Marshal(known)
	if err != nil || len(unknown) == 0 {
		return data, err
	}

	fields := maps.Clone(unknown)
	if err := json.Unmarshal(data, &fields); err != nil {
		return nil, err
	}

	return json.Marshal(fields)
}
