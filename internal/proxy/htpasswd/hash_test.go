package htpasswd

import (
	"strings"
	"testing"
)

// The hashes are from htpasswd 2.4, openssl passwd 3.0 and libxcrypt.
func TestHashes(t *testing.T) {
	long := strings.Repeat("long", 25)
	for _, c := range []struct{ name, password, hash string }{
		{"apr1", "pä ss", "$apr1$YpTds/BV$EM3FZ2MLFy1upiWAZ3QDn1"},
		{"apr1, long", long, "$apr1$abc$vF7Mxqs/9w/w69ncLLlrC1"},
		{"MD5", "x", "$1$abcdefgh$znAnv9M.XU2pRYfmSs46h/"},
		{"MD5, empty", "", "$1$$qRPK7m23GJusamGpoGLby/"},
		{"bcrypt", "pä ss", "$2y$05$VKThvCjaPzmNNowAcDi4I.gnAjWRFFDGhfGPwiPJ5uIzlEr3UqA7C"},
		{"bcrypt, above 72 bytes", long, "$2y$04$DeFByKLx2Nf2ssKr2hekIeyJSVkHi6ITXsC9/eMPD1SEYoUN98LYu"},
		{"SHA-256", "pä ss", "$5$Cyn7MtOzaq2GC/6U$m1dsWvr0UyTWh0QooGM2syU4eWnhzkKinAv/JzsnOfC"},
		{"SHA-256, long", long, "$5$abc$c6xfCJ5tlsYTLdtOR3yETYqLTciJ9hpDscHMUmURh89"},
		{"SHA-512, long", long, "$6$abc$jRZ18kTElEPUewyTSRZ2MSWBfibFTKQcSozU9JgkUIG55U2hNvoPpJ1UHzASISuNvgfSTC71KRgetLP2V2G1t0"},
		{"SHA-512, rounds", "pä ss", "$6$rounds=1000$pkG/RJ/7JTs4Wt5m$DjJkOwfjaXkP76W9DgWyXVx9WvzHJDwphhMtdSjilhMNQ3tIAGAeMhoaMNik8s95qFXrNEcOKLlCT3KyaxWKa/"},
		{"SHA-512, empty", "", "$6$rounds=1000$$NPMepfN3/Cv.LPoa7suAzCVH3BhfhhB2wHuwY51WjZgqg.e601K6RWCJ7AHYXHZcp4ilHQ0xlpG1yRxSYX3TP/"},
		{"SHA-1", "pä ss", "{SHA}lI0OH0WdoE/oe0HAdiHwtq5j1Ro="},
		{"salted SHA-1", "pä ss", "{SSHA}PmUA9YU55TzYhjd0fKqqv2Rn4ThzYWx0"},
		{"plain", "pä ss", "{PLAIN}pä ss"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if err := Check(c.hash); err != nil {
				t.Fatal(err)
			}

			matches := parseHash(c.hash)
			if right, wrong := matches([]byte(c.password)), matches([]byte("y"+c.password)); !right || wrong {
				t.Errorf("the right password matches: %v; a wrong one: %v", right, wrong)
			}
		})
	}
}

func TestUnsupportedHashes(t *testing.T) {
	for name, hash := range map[string]string{
		"empty":            "",
		"DES":              "wpEdKb0HvkJfM",
		"bare password":    "pä ss",
		"yescrypt":         "$y$j9T$abc$c6xfCJ5tlsYTLdtOR3yETYqLTciJ9hpDscHMUmURh89",
		"locked":           "!$1$abcdefgh$znAnv9M.XU2pRYfmSs46h/",
		"cut MD5":          "$1$abcdefgh$znAnv9M.XU2pRYfmSs46h",
		"cut SHA-512":      "$6$abc$c6xfCJ5tlsYTLdtOR3yETYqLTciJ9hpDscHMUmURh89",
		"too few rounds":   "$5$rounds=999$abc$c6xfCJ5tlsYTLdtOR3yETYqLTciJ9hpDscHMUmURh89",
		"bcrypt's cost":    "$2y$03$DeFByKLx2Nf2ssKr2hekIeyJSVkHi6ITXsC9/eMPD1SEYoUN98LYu",
		"cut SHA-1":        "{SSHA}lI0OH0WdoE/oe0HA",
		"SHA-1 with salt":  "{SHA}PmUA9YU55TzYhjd0fKqqv2Rn4ThzYWx0",
		"not base 64":      "{SSHA}PmUA9YU55TzYhjd0fKqqv2Rn4ThzYWx0?",
		"doubled for YAML": "$$apr1$$YpTds/BV$$EM3FZ2MLFy1upiWAZ3QDn1",
	} {
		if Check(hash) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
