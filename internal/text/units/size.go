package units

import (
	"errors"
	"math/big"
	"strings"
)

// sizeUnits are all powers of 1024. A size is looked up in upper case.
var sizeUnits = map[string]int64{
	"":    1,
	"B":   1,
	"K":   1 << 10,
	"KB":  1 << 10,
	"KIB": 1 << 10,
	"M":   1 << 20,
	"MB":  1 << 20,
	"MIB": 1 << 20,
	"G":   1 << 30,
	"GB":  1 << 30,
	"GIB": 1 << 30,
	"T":   1 << 40,
	"TB":  1 << 40,
	"TIB": 1 << 40,
}

var errSize = errors.New("expected a size such as 500M or 20G")

// ParseSize parses a whole number of bytes, or a number with a unit: 500M, 1.5G, 2TiB. The error says what was
// expected, and leaves it to the caller to quote the text.
func ParseSize(text string) (int64, error) {
	if len(text) > maxLength {
		return 0, errSize
	}

	number, unit, rest := cutTerm(strings.TrimPrefix(text, "+"))
	size, known := sizeUnits[strings.ToUpper(unit)]
	n, ok := scale(number, size)
	fractionOfByte := size == 1 && strings.Contains(number, ".")
	if !known || !ok || rest != "" || fractionOfByte {
		return 0, errSize
	}

	return n, nil
}

// scale multiplies a decimal number by unit, and rounds down. It fails if number is malformed or the result overflows.
func scale(number string, unit int64) (int64, bool) {
	whole, fraction, _ := strings.Cut(number, ".")
	n, ok := new(big.Int).SetString(whole+fraction, 10)
	if !ok {
		return 0, false
	}

	n.Mul(n, big.NewInt(unit))
	for range fraction {
		n.Quo(n, big.NewInt(10))
	}

	return n.Int64(), n.IsInt64()
}
