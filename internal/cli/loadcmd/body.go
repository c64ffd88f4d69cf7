package loadcmd

import (
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/text/input"
)

const formType = "application/x-www-form-urlencoded"

// body joins the values of --data with &, as curl does. A form's file loses the byte-order mark and
// the line end that an editor adds, or they would be part of a field. Other files keep every byte.
func (f *requestFlags) body(stdin io.Reader, isForm bool) (body []byte, err error) {
	for i, part := range f.data {
		file, isFile := strings.CutPrefix(part, "@")
		switch {
		case part == "@-":
			part, err = input.ReadAll(stdin, load.MaxBody)
		case isFile:
			part, err = input.ReadFile(file, load.MaxBody)
		}

		if err != nil {
			return nil, err
		}
		if isFile && isForm {
			part = strings.TrimRight(strings.TrimPrefix(part, "\uFEFF"), "\r\n")
		}
		if i > 0 {
			body = append(body, '&')
		}

		body = append(body, part...)
		if len(body) > load.MaxBody {
			return nil, &input.TooLargeError{Limit: load.MaxBody}
		}
	}

	return body, nil
}

// dataFiles returns the files that --data names.
func (f *requestFlags) dataFiles() (files []string) {
	for _, part := range f.data {
		if file, isFile := strings.CutPrefix(part, "@"); isFile {
			files = append(files, file)
		}
	}
	return files
}
