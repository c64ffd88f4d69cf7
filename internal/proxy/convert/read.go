package convert

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
)

// ReadText returns a file of nginx or HAProxy as UTF-8. Unlike input.ReadText it keeps each CR,
// which begins no new line for them: what follows it in a comment is still comment.
func ReadText(file string) (string, error) {
	data, err := input.ReadFile(file, MaxInput)
	text, _ := charset.Decode(data)
	return strings.ReplaceAll(text, "\n"+charset.BOM, "\n"), err
}
