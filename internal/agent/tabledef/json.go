package tabledef

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// MySQL's JSON can hold dates, times and DECIMALs. Its text shows them as plain strings and numbers.

// jsonTypes returns the SQL that finds such values in a column of MySQL's type JSON. Its result is NULL, or an object with
// their types by position. The document itself is at 0. The members of all objects count up from there, and the elements
// of all arrays count down.
func jsonTypes(column string) string {
	// JSON_TABLE must search the column itself. JSON_EXTRACT takes quadratic time for these paths, and ignores KILL.
	//
	// No expression gives a TIMESTAMP, so that type counts as DATETIME. MySQL garbles a TIME of a day or more on its way
	// into JSON, so such a value must stay a string.
	const value = "COALESCE(drover_document, drover_member, drover_element)"
	return fmt.Sprintf(`(SELECT JSON_OBJECTAGG(COALESCE(drover_up, -drover_down, 0), REPLACE(JSON_TYPE(%[2]s), 'TIMESTAMP', 'DATETIME'))
		FROM JSON_TABLE(%[1]s, '$' COLUMNS (
			NESTED PATH '$' COLUMNS (drover_document JSON PATH '$'),
			NESTED PATH '$**.*' COLUMNS (drover_up FOR ORDINALITY, drover_member JSON PATH '$'),
			NESTED PATH '$**[*]' COLUMNS (drover_down FOR ORDINALITY, drover_element JSON PATH '$'))) drover_values
		WHERE JSON_TYPE(%[2]s) IN ('DECIMAL', 'DATE', 'DATETIME', 'TIMESTAMP')
			OR JSON_TYPE(%[2]s)='TIME' AND %[2]s RLIKE '^"-?([01][0-9]|2[0-3]):')`, column, value)
}

// ReadJSON returns the SQL that reads a column of MySQL's type JSON: its text, and its jsonTypes in a second line if it has any.
func ReadJSON(column string) string {
	return fmt.Sprintf(`IFNULL(CONCAT(%[1]s, '\n', %s), %[1]s)`, column, jsonTypes(column))
}

// longDouble matches a number whose last digit MySQL's JSON parser may miss. Its SQL parser is exact.
var longDouble = lazy.Compile(`(^|[ \[])-?([\d.]{16,}|[\d.]+e[-+]?\d+)($|[,\]}])`)

// JSON returns the SQL for a value that ReadJSON has read, or "" if its text will do.
func JSON(value string) string {
	text, typeList, typed := strings.Cut(value, "\n")
	if !typed && !longDouble.MatchString(text) {
		return ""
	}

	var document any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&document); err != nil {
		return ""
	}

	var b jsonBuilder
	if err := json.Unmarshal([]byte(cmp.Or(typeList, "{}")), &b.types); err != nil {
		return ""
	}

	return "JSON_EXTRACT(JSON_ARRAY(" + b.value(document, 0) + "), '$[0]')"
}

// A jsonBuilder turns a document into SQL. It numbers the values as jsonTypes does: all values of an object or an array
// come before the values inside them.
type jsonBuilder struct {
	types             map[int]string
	members, elements int // the last positions that are taken
}

func (b *jsonBuilder) value(value any, position int) string {
	switch v := value.(type) {
	case map[string]any:
		return b.object(v)
	case []any:
		return b.array(v)
	case string:
		return jsonString(v, b.types[position])
	case json.Number:
		return jsonNumber(string(v), b.types[position])
	case bool:
		return strconv.FormatBool(v)
	}

	return "NULL"
}

func (b *jsonBuilder) object(members map[string]any) string {
	first := b.members + 1
	b.members += len(members)

	asStored := func(x, y string) int { return cmp.Or(len(x)-len(y), strings.Compare(x, y)) }

	var parts []string
	for i, key := range slices.SortedFunc(maps.Keys(members), asStored) {
		parts = append(parts, jsonString(key, ""), b.value(members[key], first+i))
	}
	return "JSON_OBJECT(" + strings.Join(parts, ",") + ")"
}

func (b *jsonBuilder) array(elements []any) string {
	first := b.elements - 1
	b.elements -= len(elements)

	var parts []string
	for i, element := range elements {
		parts = append(parts, b.value(element, first-i))
	}
	return "JSON_ARRAY(" + strings.Join(parts, ",") + ")"
}

func jsonString(text, jsonType string) string {
	literal := fmt.Sprintf("_utf8mb4 x'%x'", text)

	switch jsonType {
	case "DATE":
		return "CAST(" + literal + " AS DATE)"
	case "TIME", "DATETIME":
		return "CAST(" + literal + " AS " + jsonType + "(6))"
	}

	return literal
}

func jsonNumber(text, jsonType string) string {
	readsAsDecimal := strings.Contains(text, ".") && !strings.Contains(text, "e")

	switch isDecimal := jsonType == "DECIMAL"; {
	case isDecimal && !readsAsDecimal:
		return "CAST(" + text + " AS DECIMAL(65))"
	case readsAsDecimal && !isDecimal:
		return text + "e0"
	}

	return text
}
