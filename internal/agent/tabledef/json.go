package tabledef

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// inexactNumber matches a number that MySQL's JSON parser may change: it drops the zeros of a
// DECIMAL such as 1.50, and can miss the last digit of a long double. Its SQL parser is exact.
var inexactNumber = lazy.Compile(`(^|[ \[])-?([\d.]{16,}|[\d.]+e[-+]?\d+|\d+\.\d+0)($|[,\]}])`)

// JSON returns the SQL for a value of MySQL's type JSON, or "" if its text will do.
func JSON(text string) string {
	if inexactNumber.MatchString(text) {
		var document any
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if d.Decode(&document) == nil {
			return fmt.Sprintf("JSON_EXTRACT(%s, '$[0]')", buildJSON([]any{document}))
		}
	}

	return ""
}

func buildJSON(value any) string {
	var parts []string
	switch v := value.(type) {
	case map[string]any:
		for key, member := range v {
			parts = append(parts, buildJSON(key), buildJSON(member))
		}
		return "JSON_OBJECT(" + strings.Join(parts, ",") + ")"
	case []any:
		for _, element := range v {
			parts = append(parts, buildJSON(element))
		}
		return "JSON_ARRAY(" + strings.Join(parts, ",") + ")"
	case string:
		return fmt.Sprintf("_utf8mb4 x'%x'", v)
	case json.Number:
		return numberLiteral(string(v))
	case bool:
		return strconv.FormatBool(v)
	}

	return "NULL"
}

// numberLiteral returns a DOUBLE if MySQL prints one like that. Otherwise the text stays an integer or a DECIMAL.
func numberLiteral(text string) string {
	f, _ := strconv.ParseFloat(text, 64) // the decoder has checked it
	plain := f == 0 || math.Abs(f) >= 1e-15 && math.Abs(f) < 1e15
	if plain && strings.Contains(text, ".") && strconv.FormatFloat(f, 'f', -1, 64) == strings.TrimSuffix(text, ".0") {
		return text + "e0"
	}
	return text
}
