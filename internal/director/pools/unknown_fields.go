package pools

import (
	"encoding/json"
	"reflect"
	"strings"
)

// unknownFields holds the JSON fields that a later version of Drover added. We write them back, so that they survive a
// downgrade.
type unknownFields map[string]json.RawMessage

// unmarshalWithUnknown decodes a JSON object into a struct (to). JSON fields that the struct lacks go into *unknown.
func unmarshalWithUnknown(b []byte, to any, unknown *unknownFields) error {
	if err := json.Unmarshal(b, to); err != nil {
		return err
	}

	all := unknownFields{}
	if err := json.Unmarshal(b, &all); err != nil {
		return err
	}

	for _, f := range reflect.VisibleFields(reflect.TypeOf(to).Elem()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		delete(all, name)
	}

	*unknown = nil
	if len(all) > 0 {
		*unknown = all
	}

	return nil
}

// marshalWithUnknown encodes a struct (from) as a JSON object, and adds the fields that unmarshalWithUnknown set aside.
func marshalWithUnknown(from any, unknown unknownFields) ([]byte, error) {
	b, err := json.Marshal(from)
	if err != nil || len(unknown) == 0 {
		return b, err
	}

	all := unknownFields{}
	if err := json.Unmarshal(b, &all); err != nil {
		return nil, err
	}

	for name, value := range unknown {
		if _, known := all[name]; !known {
			all[name] = value
		}
	}

	return json.Marshal(all)
}
