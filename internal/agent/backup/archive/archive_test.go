package archive

import (
	"fmt"
	"testing"
)

func TestDamageIsLocated(t *testing.T) {
	data := make([]byte, 3<<20+5)
	hash := func() File {
		h := newHasher()
		_, _ = h.Write(data[:777])
		_, _ = h.Write(data[777:])
		return h.file("f")
	}

	good := hash()
	for at, place := range map[int]string{0: "0 to 16383", 16383: "0 to 16383", 16384: "16384 to 32767", 2000000: "1998848 to 2015231", 3<<20 + 4: "3145728 to 3145732"} {
		data[at]++
		if got, want := fmt.Sprint(good.compare(hash())), "f is damaged: the first change is in bytes "+place; got != want {
			t.Errorf("byte %d: got %q, want %q", at, got, want)
		}
		data[at]--
	}
}

func TestRecord(t *testing.T) {
	type record struct{ Name Text }
	want := record{"\xd6\xd0 中%41+\n\ufffd"}
	got := record{}
	text, _ := encode(want)
	if err := decode("r", text, &got); err != nil || got != want {
		t.Fatalf("got %q, %v; want %q", got, err, want)
	}

	for i := range text {
		text[i]++
		if decode("r", text, &got) == nil || decode("r", text[:i], &got) == nil {
			t.Errorf("a change at byte %d goes unnoticed", i)
		}
		text[i]--
	}
}
