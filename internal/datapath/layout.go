package datapath

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/btf"
)

// A field is a scalar, or an array of scalars, in the key or value of a BPF map.
type field struct {
	name   string // "hop.word"
	offset uint32 // bytes; of an enumerator, its value
	size   uint32 // bytes
	kind   string // "u64", "[16]u8", enumerator
}

const (
	enumerator  = "enumerator"
	padding     = "pad"      // the name of fields that hold zeros
	outcomeEnum = "outcome." // the prefix of enum outcome's values among the fields of struct origin
)

// fieldsOf flattens a BTF type into its fields, in declaration order. For a zero-length array it returns the fields of
// one element: such arrays exist only to describe data that is stored elsewhere.
func fieldsOf(t btf.Type) []field {
	var all []field
	appendFields(&all, "", t, 0)
	return all
}

func appendFields(all *[]field, name string, t btf.Type, offset uint32) {
	switch t := btf.UnderlyingType(t).(type) {
	case *btf.Struct:
		appendMembers(all, name, t.Members, offset)
	case *btf.Union:
		appendMembers(all, name, t.Members, offset)
	case *btf.Array:
		appendArray(all, name, t, offset)
	default:
		size, _ := btf.Sizeof(t)
		*all = append(*all, field{name, offset, uint32(size), kindOf(t)})
	}
}

func appendMembers(all *[]field, name string, members []btf.Member, offset uint32) {
	for _, m := range members {
		full := m.Name
		if name != "" {
			full = name + "." + m.Name
		}
		appendFields(all, full, m.Type, offset+m.Offset.Bytes())
	}
}

func appendArray(all *[]field, name string, t *btf.Array, offset uint32) {
	element := btf.UnderlyingType(t.Type)
	size, _ := btf.Sizeof(element)
	enum, isEnum := element.(*btf.Enum)
	_, isStruct := element.(*btf.Struct)

	switch {
	case t.Nelems == 0 && isEnum:
		for _, v := range enum.Values {
			// A name without "_" is the count of values, which may grow.
			if strings.Contains(v.Name, "_") {
				*all = append(*all, field{name: name + "." + v.Name, offset: uint32(v.Value), kind: enumerator})
			}
		}

	case t.Nelems == 0:
		appendFields(all, name, element, 0)

	case isStruct:
		for i := range t.Nelems {
			appendFields(all, fmt.Sprintf("%s[%d]", name, i), element, offset+i*uint32(size))
		}

	default:
		*all = append(*all, field{name: name, offset: offset, size: t.Nelems * uint32(size), kind: kindOf(t)})
	}
}

func kindOf(t btf.Type) string {
	size, _ := btf.Sizeof(t)
	switch t := t.(type) {
	case *btf.Int:
		if t.Encoding == btf.Signed {
			return fmt.Sprintf("s%d", 8*size)
		}
		return fmt.Sprintf("u%d", 8*size)
	case *btf.Enum:
		return fmt.Sprintf("enum%d", 8*size)
	case *btf.Array:
		return fmt.Sprintf("[%d]%s", t.Nelems, kindOf(btf.UnderlyingType(t.Type)))
	}

	return fmt.Sprintf("%T", t)
}

// compareFields describes the first incompatibility between a running type and this version's, or returns "". A new
// field may replace padding, which is zero, and an enum may gain values.
func compareFields(running, ours []field) string {
	runningByName := fieldsByName(running)
	for _, f := range ours {
		if isPadding(f) {
			continue
		}

		old, known := runningByName[f.name]
		if known && old != f {
			return fmt.Sprintf("%s is %s at %d, in this version %s at %d",
				f.name, old.kind, old.offset, f.kind, f.offset)
		}
		if !known && !canAdd(f, running) {
			return fmt.Sprintf("%s, %s at %d in this version, is not there", f.name, f.kind, f.offset)
		}
	}

	oursByName := fieldsByName(ours)
	for _, f := range running {
		if _, stays := oursByName[f.name]; !stays && !isPadding(f) {
			return fmt.Sprintf("%s, %s at %d, is not in this version", f.name, f.kind, f.offset)
		}
	}

	return ""
}

func fieldsByName(fields []field) map[string]field {
	byName := make(map[string]field, len(fields))
	for _, f := range fields {
		byName[f.name] = f
	}

	return byName
}

// canAdd reports whether a running map can gain a field: it must be a new value of an enum, or lie within padding.
func canAdd(f field, running []field) bool {
	if f.kind == enumerator {
		return true
	}

	return slices.ContainsFunc(running, func(old field) bool {
		covers := old.offset <= f.offset && f.offset+f.size <= old.offset+old.size
		return covers && isPadding(old)
	})
}

// isPadding reports whether the field is named pad, pad2 and so on.
func isPadding(f field) bool {
	name := strings.TrimRight(f.name, "0123456789")
	return name == padding || strings.HasSuffix(name, "."+padding)
}

// compareMap describes the first incompatibility between a running map and this version's, or returns "". The number of
// entries may differ: the running map keeps its size.
func compareMap(running *ebpf.Map, ours *ebpf.MapSpec) (string, error) {
	attributes := []struct {
		name          string
		running, ours any
	}{
		{"type", running.Type(), ours.Type},
		{"flags", running.Flags(), ours.Flags},
		{"key size", running.KeySize(), ours.KeySize},
		{"value size", running.ValueSize(), ours.ValueSize},
	}
	for _, a := range attributes {
		if a.running != a.ours {
			return fmt.Sprintf("%s is %v, in this version %v", a.name, a.running, a.ours), nil
		}
	}

	key, value, err := typesOf(running)
	if err != nil {
		return "", err
	}
	if key == nil || ours.Key == nil {
		return "", nil // without BTF, there is no more to compare
	}

	if difference := compareFields(fieldsOf(key), fieldsOf(ours.Key)); difference != "" {
		return "key: " + difference, nil
	}

	// The outcomes' numbers matter only to the map of counters, for which compareOutcomes checks them.
	runningFields := slices.DeleteFunc(fieldsOf(value), isOutcome)
	ourFields := slices.DeleteFunc(fieldsOf(ours.Value), isOutcome)
	return compareFields(runningFields, ourFields), nil
}

// isOutcome reports whether a field is a value of the C enum outcome, which numbers the packet counters.
func isOutcome(f field) bool { return strings.HasPrefix(f.name, outcomeEnum) }

// onlyOutcomes returns the fields that are values of enum outcome, or nil.
func onlyOutcomes(fields []field) []field {
	var outcomes []field
	for _, f := range fields {
		if isOutcome(f) {
			outcomes = append(outcomes, f)
		}
	}

	return outcomes
}

// typesOf reads a map's key and value types from the kernel. They are nil for a map without BTF.
func typesOf(m *ebpf.Map) (key, value btf.Type, err error) {
	info, err := readMapInfo(m)
	if err != nil || info.btf == 0 {
		return nil, nil, err
	}

	handle, err := m.Handle()
	if err != nil {
		return nil, nil, fmt.Errorf("open the types of map %s: %w", m, err)
	}
	defer handle.Close()

	spec, err := handle.Spec(nil)
	if err != nil {
		return nil, nil, fmt.Errorf("read the types of map %s: %w", m, err)
	}

	key, keyErr := spec.TypeByID(btf.TypeID(info.keyType))
	value, valueErr := spec.TypeByID(btf.TypeID(info.valueType))
	if err := errors.Join(keyErr, valueErr); err != nil {
		return nil, nil, fmt.Errorf("look up the types of map %s: %w", m, err)
	}

	return key, value, nil
}
