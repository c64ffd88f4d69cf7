package checker

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
)

// ldapDialog does a simple bind (RFC 4511, Section 4.2). It is anonymous if there is no user.
func ldapDialog(d *Dialog, r *bufio.Reader, w io.Writer) (answer, error) {
	if len(d.User)+len(d.Password) > 100 {
		return nil, errors.New("user and password are longer than 100 bytes")
	}

	bind := []byte{0x02, 0x01, 3, 0x04, byte(len(d.User))} // version 3, the name
	bind = append(bind, d.User...)
	bind = append(append(bind, 0x80, byte(len(d.Password))), d.Password...) // [0] simple

	message := append([]byte{0x02, 0x01, 1, 0x60, byte(len(bind))}, bind...)
	if _, err := w.Write(append([]byte{0x30, byte(len(message))}, message...)); err != nil {
		return nil, err
	}

	code, err := ldapResult(r)
	if err != nil {
		return nil, err
	}
	if code != 0 {
		return nil, fmt.Errorf("bind: the result is %d", code)
	}

	_, err = w.Write([]byte{0x30, 0x05, 0x02, 0x01, 2, 0x42, 0x00}) // unbind
	return nil, err
}

// ldapResult reads a BindResponse's result code.
func ldapResult(r *bufio.Reader) (int, error) {
	errMalformed := errors.New("the answer is not LDAP")
	sequence, err := berValue(r, 0x30)
	if err != nil {
		return 0, err
	}

	inner := bufio.NewReader(strings.NewReader(string(sequence)))
	if _, err := berValue(inner, 0x02); err != nil {
		return 0, errMalformed
	}

	response, err := berValue(inner, 0x61)
	if err != nil {
		return 0, errMalformed
	}

	code, err := berValue(bufio.NewReader(strings.NewReader(string(response))), 0x0a)
	if err != nil || len(code) != 1 {
		return 0, errMalformed
	}

	return int(code[0]), nil
}

// berValue reads one BER element with the given tag (X.690, Section 8.1), and returns its value of up to 64 KiB.
func berValue(r *bufio.Reader, tag byte) ([]byte, error) {
	got, err := r.ReadByte()
	if err != nil {
		return nil, err
	}

	length, err := r.ReadByte()
	if err != nil {
		return nil, err
	}

	n := int(length)
	if length&0x80 != 0 {
		n = 0
		for range length & 0x7f {
			b, err := r.ReadByte()
			if err != nil {
				return nil, err
			}

			n = n<<8 | int(b)
			if n > 64<<10 {
				break
			}
		}
	}

	if got != tag || n > 64<<10 {
		return nil, errors.New("the answer is not LDAP")
	}

	value := make([]byte, n)
	_, err = io.ReadFull(r, value)
	return value, err
}
