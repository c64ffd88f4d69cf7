package discovery

import (
	"strings"
	"testing"
)

func TestCheckJSON(t *testing.T) {
	list := func(element string, n int) string { return "[" + strings.Repeat(element+",", n-1) + element + "]" }
	for name, row := range map[string]struct {
		text string
		ok   bool
	}{
		"the longest list":   {list("{}", MaxRecords), true},
		"one more":           {list("{}", MaxRecords+1), false},
		"a large object":     {"{" + strings.Repeat(`"":1,`, MaxRecords) + `"":1}`, false},
		"the most elements":  {list(list("1", 999), 1000), true},
		"many short lists":   {list(list("1", 1000), 1000), false},
		"commas in a string": {`["\"` + list("1", 2*MaxRecords) + `"]`, true},
		"after a backslash":  {`["\\",` + list("1", 2*MaxRecords) + `]`, false},
		"a long string":      {`"` + strings.Repeat("a", maxString) + `"`, false},
		"deep":               {strings.Repeat("[", maxDepth), false},
		"wrong syntax":       {`]],"\`, true},
	} {
		if err := CheckJSON(row.text); (err == nil) != row.ok {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
