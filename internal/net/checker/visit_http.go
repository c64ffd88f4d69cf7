package checker

import (
	"bufio"
	"errors"
	"io"
)

// fetch requests the URL's page, and judges the response.
func (v *Visit) fetch(stream io.ReadWriter) Progress {
	u := v.parsed()
	_, err := io.WriteString(stream, "GET "+u.RequestURI()+" HTTP/1.1\r\nHost: "+u.Host+"\r\nUser-Agent: DroverClientCheck\r\nAccept: */*\r\nConnection: close\r\n\r\n")
	if err != nil {
		return Progress{}
	}

	return v.read(stream)
}

// read reads a response and judges it. It leaves the stage empty if the response is incomplete.
func (v *Visit) read(r io.Reader) Progress {
	answer := &stream{Reader: r}
	limited := &io.LimitedReader{R: answer, N: maxHead}

	reader := bufio.NewReader(limited)
	h, err := readHead(reader)
	for err == nil && h.status < 200 { // such as 103 Early Hints
		h, err = readHead(reader)
	}
	if err != nil {
		return Progress{}
	}

	limited.N = 2 * maxBody // readLength and readChunks have their own limits

	b := body{forms: []form{*newForm()}}
	whole := true
	switch {
	case !h.hasBody():
	case h.chunked:
		b, whole = readChunks(reader)
	default:
		b, whole = h.readLength(reader, false, nil)
		whole = whole || h.length < 0 && errors.Is(answer.err, io.EOF)
	}

	p := Progress{Status: h.status}
	switch {
	case (&URL{Status: v.Status}).verify(h.status, b) != nil:
		p.Stage = WrongStatus
	case !whole:
	case v.Regex != nil && !v.Regex.accepts(b.forms[len(b.forms)-1].text):
		p.Stage = WrongText
	default:
		p.Stage = Passed
	}

	return p
}
