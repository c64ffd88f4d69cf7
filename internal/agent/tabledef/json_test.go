package tabledef

import "testing"

func TestJSONKeepsNumbers(t *testing.T) {
	for text, want := range map[string]string{
		`1.5`:  "",
		`1.50`: "JSON_EXTRACT(JSON_ARRAY(1.50), '$[0]')",
		`{"a": [0.30000000000000004, 0.0, 2, 1e30, 0.0000000000000001, 1000000000000000.5, true, null]}`: "JSON_EXTRACT(JSON_ARRAY(JSON_OBJECT(_utf8mb4 x'61'," +
			"JSON_ARRAY(0.30000000000000004e0,0.0e0,2,1e30,0.0000000000000001,1000000000000000.5,true,NULL))), '$[0]')",
	} {
		if got := JSON(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
