package privsep

import (
	"encoding/binary"
	"math"
	"reflect"
)

type decoder struct {
	data     []byte
	pointers []reflect.Value
}

// decode reads what encode has written into a zero value. The data may be hostile.
func decode(data []byte, pointer any) (err error) {
	defer catch(&err, "decode", pointer)
	(&decoder{data: data}).value(reflect.ValueOf(pointer).Elem())
	return nil
}

func (d *decoder) number() uint64 {
	n, size := binary.Uvarint(d.data)
	if size <= 0 {
		panic("expected a number")
	}
	d.data = d.data[size:]
	return n
}

// length reads a number of elements. Each takes at least one byte.
func (d *decoder) length() int {
	n := d.number()
	if n > uint64(len(d.data)) {
		panic("it is cut short")
	}
	return int(n)
}

func (d *decoder) bytes() (b []byte) {
	n := d.length()
	b = d.data[:n:n]
	d.data = d.data[n:]
	return b
}

func (d *decoder) value(v reflect.Value) {
	if d.number() == 0 {
		return
	}

	switch own, isBinary := v.Addr().Interface().(binaryValue); {
	case isBinary:
		if err := own.UnmarshalBinary(d.bytes()); err != nil {
			panic(err)
		}
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(int64(d.number()))
	case v.CanUint():
		v.SetUint(d.number())
	case v.CanFloat():
		v.SetFloat(math.Float64frombits(d.number()))
	case v.Kind() == reflect.String:
		v.SetString(string(d.bytes()))
	case v.Type() == reflect.TypeFor[[]byte]():
		v.SetBytes(d.bytes())
	default:
		d.composite(v)
	}
}

func (d *decoder) composite(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			d.value(field(v, i))
		}

	case reflect.Slice, reflect.Array:
		n := d.length()
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}

		for i := range n {
			d.value(v.Index(i))
		}

	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))

		for range d.length() {
			key := reflect.New(v.Type().Key()).Elem()
			value := reflect.New(v.Type().Elem()).Elem()
			d.value(key)
			d.value(value)
			v.SetMapIndex(key, value)
		}

	case reflect.Pointer:
		if earlier := d.number(); earlier > 0 {
			v.Set(d.pointers[earlier-1])
			return
		}

		v.Set(reflect.New(v.Type().Elem()))
		d.pointers = append(d.pointers, v)
		d.value(v.Elem())

	default:
		panic("it has a value of type " + v.Type().String())
	}
}
