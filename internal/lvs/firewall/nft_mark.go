package firewall

// nftMark reduces an nft expression on the old mark to the form (mark & keep) ^ value.
//
// v is nft's decoded JSON, in one of three shapes:
//
//	16                          a constant
//	{"meta": {"key": "mark"}}   the old mark
//	{"&": [EXPRESSION, 255]}    &, | or ^ of such an expression and one or more constants
//
// ok is false for any other shape.
func nftMark(v any) (keep, value uint32, ok bool) {
	value, ok = mark.number(str(v))
	if ok {
		return 0, value, true
	}

	op, body := only(v)
	if op == "meta" {
		return allBits, 0, get(body, "key") == "mark"
	}

	sides := list(body)
	if len(sides) < 2 {
		return 0, 0, false
	}

	keep, value, ok = nftMark(sides[0])
	for _, side := range sides[1:] {
		n, isNumber := mark.number(str(side))
		ok = ok && isNumber
		switch op {
		case "&":
			keep, value = keep&n, value&n
		case "|":
			keep, value = keep&^n, value|n
		case "^":
			value ^= n
		default:
			ok = false
		}
	}

	return keep, value, ok
}
