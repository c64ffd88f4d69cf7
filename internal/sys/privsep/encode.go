package privsep

import (
	"encoding"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
)

// Both processes run the same program, so a value is just its fields in order. JSON and gob would
// change a configuration: they drop unexported fields and duplicate shared pointers, JSON spoils
// names in GBK, and gob drops a pointer to false.

// A binaryValue encodes itself, as addresses and times do.
type binaryValue interface {
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// field returns a field of an addressable struct, and can set it even if it is unexported.
func field(v reflect.Value, i int) reflect.Value {
	f := v.Field(i)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}

func catch(err *error, verb string, value any) {
	if fault := recover(); fault != nil {
		*err = fmt.Errorf("%s %T: %v", verb, value, fault)
	}
}

type encoder struct {
	data     []byte
	pointers map[any]uint64 // numbered from 1
}

// encode encodes what pointer points to. Interfaces, functions and channels in it must be nil.
func encode(pointer any) (data []byte, err error) {
	defer catch(&err, "encode", pointer)
	e := encoder{pointers: map[any]uint64{}}
	e.value(reflect.ValueOf(pointer).Elem())
	return e.data, nil
}

func (e *encoder) number(n uint64) { e.data = binary.AppendUvarint(e.data, n) }

func (e *encoder) bytes(b []byte) {
	e.number(uint64(len(b)))
	e.data = append(e.data, b...)
}

// value writes 0 for a zero value, and otherwise 1 and the content.
func (e *encoder) value(v reflect.Value) {
	if v.IsZero() {
		e.number(0)
		return
	}

	e.number(1)
	if !v.CanAddr() { // it is in a map
		copied := reflect.New(v.Type()).Elem()
		copied.Set(v)
		v = copied
	}

	switch own, isBinary := v.Addr().Interface().(binaryValue); {
	case isBinary:
		b, err := own.MarshalBinary()
		if err != nil {
			panic(err)
		}
		e.bytes(b)
	case v.Kind() == reflect.Bool:
	case v.CanInt():
		e.number(uint64(v.Int()))
	case v.CanUint():
		e.number(v.Uint())
	case v.CanFloat():
		e.number(math.Float64bits(v.Float()))
	case v.Kind() == reflect.String:
		e.bytes([]byte(v.String()))
	case v.Type() == reflect.TypeFor[[]byte]():
		e.bytes(v.Bytes())
	default:
		e.composite(v)
	}
}

func (e *encoder) composite(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			e.value(field(v, i))
		}
	case reflect.Slice, reflect.Array:
		e.number(uint64(v.Len()))
		for i := range v.Len() {
			e.value(v.Index(i))
		}
	case reflect.Map:
		e.number(uint64(v.Len()))
		for key, value := range v.Seq2() {
			e.value(key)
			e.value(value)
		}
	case reflect.Pointer:
		earlier := e.pointers[v.Interface()]
		e.number(earlier)
		if earlier == 0 {
			e.pointers[v.Interface()] = uint64(len(e.pointers) + 1)
			e.value(v.Elem())
		}
	default:
		panic("it has a value of type " + v.Type().String())
	}
}
