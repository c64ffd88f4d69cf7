package mariadb

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestJoinComments(t *testing.T) {
	event := func(name string) string {
		return "# at 4\n#261225  9:46:38 server id 1  end_log_pos 2160 CRC32 0x0d9ef569 \tTable_map: " + name + " mapped to number 22\n# at 9\n"
	}
	long := strings.Repeat("x", 200<<10)
	const text = "INSERT t VALUES ('\n#261225 a \tTable_map: `a\nb')"
	for in, want := range map[string]string{
		"":                                "",
		text:                              text,
		event("`shop`.`a``b`"):            event("`shop`.`a``b`"),
		event("`s\nhop`.`a``\n\nb`"):      event("`s hop`.`a``  b`"),
		long + "\n" + event("`s`.`a\nb`"): long + "\n" + event("`s`.`a b`"),
	} {
		var got strings.Builder
		err := joinComments(&got, iotest.HalfReader(strings.NewReader(in)))
		if err != nil || got.String() != want {
			t.Errorf("%.200q: got %.200q, %v", in, got.String(), err)
		}
	}

	broken := io.MultiReader(strings.NewReader(text), iotest.ErrReader(io.ErrClosedPipe))
	if err := joinComments(io.Discard, broken); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a broken pipe: got %v", err)
	}
}
