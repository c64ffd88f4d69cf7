package front

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// A rig2 is a rig whose client speaks HTTP/2. It ignores failed writes: the events tell.
type rig2 struct {
	*rig
	*http2.Framer
}

// greet begins a connection whose streams have this window.
func (r *rig) greet(window uint32) rig2 {
	c := rig2{r, http2.NewFramer(r, r.in)}
	c.ReadMetaHeaders = hpack.NewDecoder(tableSize, nil)
	_, _ = io.WriteString(r, preface)
	_ = c.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: window})
	return c
}

func (c rig2) get(id uint32, target string) { c.open(id, true, ":method", "GET", ":path", target) }

func (c rig2) post(id uint32, target string, fields ...string) {
	c.open(id, false, append([]string{":method", "POST", ":path", target}, fields...)...)
}

func (c rig2) open(id uint32, ends bool, fields ...string) {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for fields = append([]string{":scheme", "http", ":authority", "x"}, fields...); len(fields) > 0; fields = fields[2:] {
		_ = encoder.WriteField(hpack.HeaderField{Name: fields[0], Value: fields[1], Sensitive: true})
	}
	_ = c.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: block.Bytes(), EndStream: ends, EndHeaders: true})
}

// next describes the next frame that tells of a response or an end. A full stop is END_STREAM.
func (c rig2) next() (string, error) {
	stop := map[bool]string{true: "."}
	for {
		frame, err := c.ReadFrame()
		if err != nil {
			return "", err
		}

		switch f := frame.(type) {
		case *http2.MetaHeadersFrame:
			text := fmt.Sprint("#", f.StreamID)
			for _, field := range f.Fields {
				if field.Name != "content-length" {
					text += " " + field.Value
				}
			}

			return text + stop[f.StreamEnded()], nil

		case *http2.DataFrame:
			return fmt.Sprintf("#%d %s%s", f.StreamID, bytes.ReplaceAll(f.Data(), []byte{0}, []byte("0")), stop[f.StreamEnded()]), nil

		case *http2.RSTStreamFrame:
			return fmt.Sprint("#", f.StreamID, " ", f.ErrCode), nil

		case *http2.GoAwayFrame:
			return fmt.Sprint("GOAWAY ", f.LastStreamID, " ", f.ErrCode), nil
		}
	}
}

// finish reads until so many responses have ended, and returns the size of their bodies. It calls
// each after a DATA frame.
func (c rig2) finish(t *testing.T, responses int, each func(id, size uint32)) (total int) {
	t.Helper()

	for responses > 0 {
		frame, err := c.ReadFrame()
		switch f := frame.(type) {
		case nil, *http2.RSTStreamFrame, *http2.GoAwayFrame:
			t.Errorf("%d responses are missing: %v, %v", responses, f, err)
			return total

		case *http2.DataFrame:
			total += int(f.Length)
			if f.StreamEnded() {
				responses--
			}
			if each != nil && f.Length > 0 {
				each(f.StreamID, f.Length)
			}
		}
	}

	return total
}
