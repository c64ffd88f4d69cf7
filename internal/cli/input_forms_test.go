package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"

	"github.com/drover-lvs/drover/test/must"
)

// A typedReader is a reader of typed text, with a sample. In the sample, ‿ stands for a blank between words, and ^ for
// the start of a value.
type typedReader struct {
	name, sample string
	read         func(t *testing.T, file string) (any, error) // an error includes warnings
}

var savedForms = map[string]func(string) string{
	"byte-order mark":    func(s string) string { return "\ufeff" + s },
	"UTF-16":             func(s string) string { return utf16(s, unicode.LittleEndian) },
	"UTF-16, big-endian": func(s string) string { return utf16(s, unicode.BigEndian) },
	"CRLF":               strings.NewReplacer("\n", "\r\n").Replace,
	"CRLF twice":         strings.NewReplacer("\n", "\r\r\n").Replace,
	"CR":                 strings.NewReplacer("\n", "\r").Replace,
	"CR and a last LF":   func(s string) string { return strings.ReplaceAll(s, "\n", "\r") + "\n" },
	"no last line end":   func(s string) string { return strings.TrimSuffix(s, "\n") },
}

var (
	pastedBlanks     = []string{"\t", "\u00a0", "\u202f", "\u3000"}
	pastedLookalikes = []rune{'“', '’', '–', '—', '：', '\u200b', '\u00ad', '\u202e'}
)

func utf16(text string, order unicode.Endianness) string {
	encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text) // the samples are valid UTF-8
	return encoded
}

func TestEveryFormThroughEveryReader(t *testing.T) {
	t.Parallel()

	for _, reader := range typedReaders(t) {
		t.Run(reader.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "typed")
			fill := func(blank, mark string) string {
				return strings.NewReplacer("‿", blank, "^", mark).Replace(reader.sample)
			}

			read := func(text string) (string, error) {
				must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
				result, err := reader.read(t, file)
				return fmt.Sprint(result), err
			}

			want, err := read(fill(" ", ""))
			must.NoError(t, err)

			texts := map[string]string{}
			for name, form := range savedForms {
				texts[name] = form(fill(" ", ""))
			}

			for _, blank := range pastedBlanks {
				texts[fmt.Sprintf("blank %+q", blank)] = fill(blank, "")
			}

			for name, text := range texts {
				if got, err := read(text); err != nil || got != want {
					t.Errorf("%s: %v (-want +got):\n%s", name, err, cmp.Diff(want, got))
				}
			}

			before, _, marked := strings.Cut(reader.sample, "^")
			for _, c := range pastedLookalikes {
				if !marked {
					break
				}

				line := strings.Count(before, "\n") + 1
				_, err := read(fill(" ", string(c)))

				said := fmt.Sprint(err)
				hasLine := line == 1 ||
					strings.Contains(said, fmt.Sprintf(":%d:", line)) ||
					strings.Contains(said, fmt.Sprintf("line %d", line))
				if !strings.Contains(said, fmt.Sprintf("%U", c)) || !hasLine {
					t.Errorf("%U in line %d: got %s", c, line, said)
				}
			}
		})
	}
}
