package convert

import "testing"

func TestCheckAnchors(t *testing.T) {
	for expression, refused := range map[string]bool{`^/a$*`: true, `(^+a|b)`: true, `^/a*$`: false, `(/|$)?`: false, `\$*`: false, `(?!a)`: false} {
		if err := CheckAnchors(expression); (err != nil) != refused {
			t.Errorf("%s: got %v", expression, err)
		}
	}
}
