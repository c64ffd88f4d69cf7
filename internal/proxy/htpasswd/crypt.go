package htpasswd

import (
	"bytes"
	"hash"
)

// md5Crypt is the MD5 scheme of FreeBSD's crypt(3). Apache's differs only in its prefix.
func md5Crypt(h hash.Hash, password, prefix, salt []byte) []byte {
	parts := [][]byte{password, prefix, salt, stretch(digest(h, password, salt, password), len(password))}
	for n := len(password); n > 0; n >>= 1 {
		parts = append(parts, byBit(n, password[:1], []byte{0}))
	}
	return mix(h, digest(h, parts...), password, salt, 1000)
}

// shaCrypt is the scheme of Ulrich Drepper's "Unix crypt using SHA-256 and SHA-512".
func shaCrypt(h hash.Hash, password, salt []byte, rounds int) []byte {
	alternate := digest(h, password, salt, password)
	parts := [][]byte{password, salt, stretch(alternate, len(password))}
	for n := len(password); n > 0; n >>= 1 {
		parts = append(parts, byBit(n, password, alternate))
	}

	sum := digest(h, parts...)
	password = stretch(digest(h, bytes.Repeat(password, len(password))), len(password))
	salt = stretch(digest(h, bytes.Repeat(salt, 16+int(sum[0]))), len(salt))

	return mix(h, sum, password, salt, rounds)
}

// mix runs the rounds that make both schemes slow.
func mix(h hash.Hash, sum, password, salt []byte, rounds int) []byte {
	for i := range rounds {
		h.Reset()
		h.Write(byBit(i, sum, password))

		if i%3 != 0 {
			h.Write(salt)
		}
		if i%7 != 0 {
			h.Write(password)
		}

		h.Write(byBit(i, password, sum))
		sum = h.Sum(sum[:0])
	}

	return sum
}

func byBit(n int, even, odd []byte) []byte {
	if n&1 == 0 {
		return even
	}
	return odd
}

func digest(h hash.Hash, parts ...[]byte) []byte {
	h.Reset()
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// stretch repeats or cuts a sum to n bytes.
func stretch(sum []byte, n int) []byte { return bytes.Repeat(sum, n/len(sum)+1)[:n] }

// The order in which each scheme encodes the bytes of its sum.
var (
	md5Order    = []byte{12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11}
	sha256Order = []byte{20, 10, 0, 11, 1, 21, 2, 22, 12, 23, 13, 3, 14, 4, 24, 5, 25, 15, 26, 16, 6, 17, 7, 27, 8, 28, 18, 29, 19, 9, 30, 31}
	sha512Order = []byte{
		42, 21, 0, 1, 43, 22, 23, 2, 44, 45, 24, 3, 4, 46, 25, 26, 5, 47, 48, 27, 6, 7, 49, 28, 29, 8, 50, 51, 30, 9, 10, 52, 31,
		32, 11, 53, 54, 33, 12, 13, 55, 34, 35, 14, 56, 57, 36, 15, 16, 58, 37, 38, 17, 59, 60, 39, 18, 19, 61, 40, 41, 20, 62, 63,
	}
)

// encode is the base 64 of crypt(3), which begins with the lowest bits.
func encode(sum, order []byte) (text []byte) {
	const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	value, bits := 0, 0
	for _, i := range order {
		for value, bits = value|int(sum[i])<<bits, bits+8; bits >= 6; value, bits = value>>6, bits-6 {
			text = append(text, alphabet[value&63])
		}
	}

	return append(text, alphabet[value]) // no sum's length is a multiple of 3
}
