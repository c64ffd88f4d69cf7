package control

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"strings"
	"time"
)

func missing(f Field) error {
	return Invalid(f.Name, "%s is missing: expected %s", f.Name, expected(f.Type))
}

func unknown(name string, fields []Field) error {
	var names []string
	for _, f := range fields {
		names = append(names, f.Name)
	}
	return Invalid(OneLine(name), "unknown field %.40q: expected %s", name, strings.Join(names, ", "))
}

// wrongValue turns an error of encoding/json into a 400 error that names the field and avoids Go type names.
func wrongValue(f Field, err error) error {
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		name := strings.TrimSuffix(f.Name+"."+e.Field, ".")
		return Invalid(name, "%s: expected %s", name, expected(e.Type))
	}

	if _, syntax := errors.AsType[*json.SyntaxError](err); syntax || forms[f.Type] != "" {
		return Invalid(f.Name, "%s: expected %s", f.Name, expected(f.Type))
	}

	return Invalid(f.Name, "%s: %s", f.Name, OneLine(strings.TrimPrefix(err.Error(), "json: ")))
}

var forms = map[reflect.Type]string{
	reflect.TypeFor[time.Time]():      "a time such as 2030-01-31T18:00:00Z",
	reflect.TypeFor[netip.Addr]():     "an IP address",
	reflect.TypeFor[netip.AddrPort](): "ADDRESS:PORT",
	reflect.TypeFor[netip.Prefix]():   "a network such as 192.0.2.0/24",
}

// isText reports whether values of type t are strings in JSON.
func isText(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Kind() == reflect.String || reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

func expected(t reflect.Type) string {
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.Pointer:
		return expected(t.Elem())
	case forms[t] != "":
		return forms[t]
	case isText(t):
		return "a string"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case zero.CanUint() && t.Bits() < 64:
		return fmt.Sprintf("a whole number from 0 to %d", uint64(math.MaxUint64)>>(64-t.Bits()))
	case zero.CanUint():
		return "a whole number, 0 or more"
	case zero.CanInt():
		return fmt.Sprintf("a whole number that fits %d bits", t.Bits())
	case zero.CanFloat():
		return "a number"
	case t.Kind() == reflect.Slice:
		return "a list"
	}

	return "an object"
}
