package gtid

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

const a, b = "3e11fa47-71ca-11e1-9e33-c80aa9429562", "ed102faf-eb00-11eb-8f20-0c5415bfaa1d"

func TestParseSet(t *testing.T) {
	for text, want := range map[string]string{
		"":                                    "",
		b + ":1-3,\n" + a + ":7:1-5":          a + ":1-5:7," + b + ":1-3",
		strings.ToUpper(a) + ":1-5:6:3-4":     a + ":1-6",
		a + ":1-2:blue:4-5:red:1," + a + ":3": a + ":1-3," + a + ":blue:4-5," + a + ":red:1",
	} {
		if got, err := ParseSet(text); got.String() != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}

	for _, text := range []string{"0-1-5", a, a + ":", a + ":0", a + ":5-3", a + ":1-", a + ":tag", a + ":1'", a + ":9223372036854775808"} {
		if got, err := ParseSet(text); err == nil {
			t.Errorf("%q: got %q, want an error", text, got)
		}
	}
}

// TestArithmetic compares sets with the bits of a number.
func TestArithmetic(t *testing.T) {
	setOf := func(bits uint32) Set {
		var all []Interval
		for i := range uint64(32) {
			if bits>>i&1 == 1 {
				all = append(all, Interval{[]string{a, b}[i/16], i%16 + 1, i%16 + 1})
			}
		}

		return NewSet(all...)
	}

	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		x := random.Uint32() | random.Uint32()
		y := random.Uint32() & random.Uint32() & random.Uint32()
		s, other := setOf(x), setOf(y)
		got := fmt.Sprint(s.Union(other), s.Subtract(other), other.Subtract(s), s.Contains(other), s.Count())
		if want := fmt.Sprint(setOf(x|y), setOf(x&^y), setOf(y&^x), y&^x == 0, strings.Count(fmt.Sprintf("%b", x), "1")); got != want {
			t.Fatalf("%s and %s:\ngot  %s\nwant %s", s, other, got, want)
		}
	}
}
