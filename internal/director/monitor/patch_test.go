package monitor

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
)

// apply is what a reader does with a patch.
func apply(target, patch any) any {
	members, ok := patch.(map[string]any)
	if !ok {
		return patch
	}

	switch target := target.(type) {
	case map[string]any:
		for name, p := range members {
			target[name] = apply(target[name], p)
		}
	case []any:
		for name, p := range members {
			i, _ := strconv.Atoi(name)
			target[i] = apply(target[i], p)
		}
	default:
		return patch
	}

	return target
}

func asJSON(t rapid.TB, v any) (parsed any) {
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &parsed)
	}
	if err != nil {
		t.Fatal(err)
	}

	return parsed
}

// A merge patch can't tell null from absent.
var ignoreNull = cmpopts.IgnoreMapEntries(func(_ string, v any) bool { return v == nil })

// fill makes up a value of any type, from so few choices that two values often agree in parts.
func fill(t *rapid.T, v reflect.Value) {
	n := rapid.IntRange(0, 2).Draw(t, "choice")
	if n == 0 && v.Kind() != reflect.Struct || !v.CanSet() {
		return
	}

	addr := netip.AddrFrom4([4]byte{192, 0, 2, byte(n)})
	for _, special := range []any{time.Unix(int64(n), 0), addr, netip.AddrPortFrom(addr, 80)} {
		if n > 0 && v.Type() == reflect.TypeOf(special) {
			v.Set(reflect.ValueOf(special))
		}
	}

	switch v.Kind() {
	case reflect.Struct:
		for _, f := range v.Fields() {
			fill(t, f)
		}

	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem())

	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2*(n-1), 2))
		fallthrough

	case reflect.Array:
		for _, e := range v.Seq2() {
			fill(t, e)
		}

	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))

		for range 2 * (n - 1) {
			key := reflect.New(v.Type().Key()).Elem()
			value := reflect.New(v.Type().Elem()).Elem()
			fill(t, key)
			fill(t, value)
			v.SetMapIndex(key, value)
		}

	case reflect.Interface:
		v.Set(reflect.ValueOf(rapid.SampledFrom([]any{
			"text", n, Subject{Machine: "rs1"}, map[int]int{n: n}, []byte{byte(n)}, json.RawMessage(`{"a":[1]}`),
		}).Draw(t, "any")))

	case reflect.String:
		v.SetString(strconv.Itoa(n))

	case reflect.Bool:
		v.SetBool(true)

	default:
		v.Set(reflect.ValueOf(n).Convert(v.Type()))
	}
}

// TestPatch holds patches against encoding/json, for every field that a view has or will have.
func TestPatch(t *testing.T) {
	t.Parallel()

	rapid.Check(t, func(t *rapid.T) {
		was := &View{}
		reader := asJSON(t, was)
		for range 5 {
			is := &View{}
			fill(t, reflect.ValueOf(is).Elem())
			reader = apply(reader, asJSON(t, patchOf(was, is)))
			if diff := cmp.Diff(asJSON(t, is), reader, ignoreNull); diff != "" {
				t.Fatalf("the reader's view (-want +got):\n%s", diff)
			}
			if patch := patchOf(is, is); len(patch) > 0 {
				t.Fatalf("nothing has changed, and the patch is %v", patch)
			}

			was = is
		}
	})
}
