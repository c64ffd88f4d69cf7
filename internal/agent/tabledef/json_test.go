package tabledef

import "testing"

func TestJSONKeepsNumbersAndTypes(t *testing.T) {
	for _, c := range []struct{ text, types, want string }{
		{`1.5`, "", ""},
		{`1.50`, `{"0": "DECIMAL"}`, "1.50"},
		{`[0.30000000000000004, 0.0, 2, 1e30, true, null]`, "", "JSON_ARRAY(0.30000000000000004e0,0.0e0,2,1e30,true,NULL)"},
		{
			`{"z": [1.5, {"q": "1"}, 1.5, [3]], "aa": "2"}`, `{"2": "TIME", "3": "DATE", "-1": "DECIMAL", "-5": "DECIMAL"}`,
			"JSON_OBJECT(_utf8mb4 x'7a',JSON_ARRAY(1.5,JSON_OBJECT(_utf8mb4 x'71',CAST(_utf8mb4 x'31' AS DATE)),1.5e0," +
				"JSON_ARRAY(CAST(3 AS DECIMAL(65)))),_utf8mb4 x'6161',CAST(_utf8mb4 x'32' AS TIME(6)))",
		},
	} {
		if c.types != "" {
			c.text += "\n" + c.types
		}
		if c.want != "" {
			c.want = "JSON_EXTRACT(JSON_ARRAY(" + c.want + "), '$[0]')"
		}

		if got := JSON(c.text); got != c.want {
			t.Errorf("%s: got %s, want %s", c.text, got, c.want)
		}
	}
}
