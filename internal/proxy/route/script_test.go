package route

import (
	"strings"
	"testing"
)

func TestIsSource(t *testing.T) {
	for want, names := range map[bool]string{
		true:  "a.php A.PhP a.php5 a.phps a.pht a.phtml a.phar a.phar.gz a.php~ #a.php# a.php.bak a.php_old a.php-1 a.phpold a.php.txt a.inc a.inc~ a.inc.bak",
		false: "php a.css a.php/b.css a.phpmailer.js a.pharmacy.jpg acme.inc.png a.include",
	} {
		for name := range strings.FieldsSeq(names) {
			if IsSource("/"+name) != want {
				t.Errorf("%s: want %t", name, want)
			}
		}
	}
}
