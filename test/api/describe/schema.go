package main

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/invopop/jsonschema"

	"github.com/drover-lvs/drover/internal/net/control"
)

// schemas collects the JSON schemas of Go types.
type schemas struct {
	reflector jsonschema.Reflector
	types     map[string]reflect.Type // by their names in the description
	named     object
}

func newSchemas() *schemas {
	s := &schemas{types: map[string]reflect.Type{}, named: object{}}
	s.reflector = jsonschema.Reflector{Anonymous: true, AllowAdditionalProperties: true, Namer: s.name, Mapper: simple}
	return s
}

// simple describes the types that the library does not describe as encoding/json writes them.
func simple(t reflect.Type) *jsonschema.Schema {
	switch {
	case t != reflect.TypeFor[time.Time]() && t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return &jsonschema.Schema{Type: "string"}
	case t.Kind() == reflect.Int64:
		return &jsonschema.Schema{Type: "integer", Format: "int64"}
	case t.Kind() == reflect.Uint64 || t.Kind() == reflect.Uint32:
		return &jsonschema.Schema{Type: "integer", Format: "int64", Minimum: "0"}
	case t.Kind() == reflect.Float64:
		return &jsonschema.Schema{Type: "number", Format: "double"}
	}

	return nil
}

// notName matches brackets and packages in the name of a generic type.
var notName = regexp.MustCompile(`[^\[,]*\.|\W`)

// plainNames are the packages whose types are named for the API already.
var plainNames = []string{"api", "status", "control", "configfile", "wire", "sharedconfig"}

// wireNames are the promised names of types in package wire, where they differ from the Go names.
var wireNames = map[string]string{
	"BackupState":         "BackupPartState",
	"DatabaseProblem":     "MariadbProblem",
	"DatabaseServer":      "MariadbServerStatus",
	"DatabaseStatus":      "MariadbStatus",
	"Difference":          "ReplicaDifference",
	"FileServer":          "FilesyncServer",
	"FilesStatus":         "FilesyncStatus",
	"IncompleteBackup":    "BackupIncomplete",
	"Move":                "MariadbMove",
	"NestedTree":          "BackupNestedTree",
	"Notes":               "BackupNotes",
	"Notice":              "ReplicaNotice",
	"Plan":                "OrderPlan",
	"Record":              "OrderRecord",
	"Restore":             "OrderRestore",
	"RestorePreflight":    "BackupPreflight",
	"Restored":            "BackupRestored",
	"RestoredItem":        "BackupItem",
	"RowCounts":           "MariadbRows",
	"Failover":            "OrderFailover",
	"FailoverPreflight":   "MariadbFailoverPreflight",
	"AutoFailover":        "MariadbAutoFailover",
	"Switchover":          "OrderSwitchover",
	"SwitchoverPreflight": "MariadbPreflight",
	"TreeServer":          "FilesyncServerStatus",
	"TreeStatus":          "FilesyncTreeStatus",
	"UnusedServer":        "OrderUnusedServer",
}

// name is the Go name of a type, after that of its package: DrainState. It must not depend on other types, because
// generated clients use it.
func (s *schemas) name(t reflect.Type) string {
	kind := t.Kind()
	if t.PkgPath() == "" || kind != reflect.Struct && kind != reflect.Slice && kind != reflect.Map {
		return ""
	}

	name := title(notName.ReplaceAllString(t.Name(), ""))
	from := path.Base(t.PkgPath())
	if !slices.Contains(plainNames, from) && !strings.HasPrefix(name, title(from)) {
		name = title(from) + name
	}

	if promised, ok := wireNames[name]; ok && from == "wire" {
		name = promised
	}

	if other, taken := s.types[name]; taken && other != t {
		panic(fmt.Sprintf("%s and %s would both be %s: rename the newer one", other, t, name))
	}

	s.types[name] = t
	return name
}

func title(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

// of returns the schema of a type, and keeps those that it refers to.
func (s *schemas) of(t reflect.Type) object {
	schema, named := s.reflect(t)
	maps.Copy(s.named, named)
	return schema
}

// properties returns the schemas of a struct's fields.
func (s *schemas) properties(t reflect.Type) object {
	schema, named := s.reflect(t)
	if own, ok := named[s.name(t)].(object); ok {
		schema = own
		delete(named, s.name(t))
	}

	maps.Copy(s.named, named)
	return schema["properties"].(object)
}

func (s *schemas) reflect(t reflect.Type) (schema, named object) {
	text, err := json.Marshal(s.reflector.ReflectFromType(t))
	if err == nil {
		err = json.Unmarshal(bytes.ReplaceAll(text, []byte("#/$defs/"), []byte("#/components/schemas/")), &schema)
	}
	if err != nil {
		panic(err) // the library has made something that is not JSON
	}

	named, _ = schema["$defs"].(object)
	delete(schema, "$defs")
	delete(schema, "$schema")

	for name, one := range named {
		properties, _ := one.(object)["properties"].(object)
		for _, f := range control.Fields(s.types[name]) {
			if property, ok := properties[f.Name]; ok {
				properties[f.Name] = withNull(f, property)
			}
		}
	}

	return schema, named
}

// withNull allows null where encoding/json writes it: for a nil that is not omitted.
func withNull(f control.Field, property any) object {
	schema, ok := property.(object)
	if !ok {
		return object{} // any value; not all generators understand the schema "true"
	}

	kind := f.Type.Kind()
	if !f.Required || kind != reflect.Pointer && kind != reflect.Slice && kind != reflect.Map {
		return schema
	}

	if kind, ok := schema["type"]; ok {
		schema["type"] = []any{kind, "null"}
	} else if ref, ok := schema["$ref"]; ok {
		schema["anyOf"] = []object{{"$ref": ref}, {"type": "null"}}
		delete(schema, "$ref")
	}

	return schema
}
