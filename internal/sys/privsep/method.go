package privsep

import (
	"context"
	"errors"
	"os"
)

// None is the type of an empty request or reply.
type None struct{}

// A Method is the name of a call, with the types of its request and reply.
type Method[In, Out any] string

// A FileMethod is the name of a call that returns an open file.
type FileMethod[In any] string

// Handlers are the calls that a child answers. Each call has a goroutine of its own.
type Handlers map[string]func(ctx context.Context, body []byte, files []*os.File) ([]byte, []*os.File, error)

// Call calls the method in a child, which gets copies of the files. When ctx ends, so does the handler's context.
func (m Method[In, Out]) Call(ctx context.Context, p *Process, in In, files ...*os.File) (out Out, err error) {
	r, err := p.call(ctx, string(m), &in, files)
	closeAll(filesOf(r.fds, ""))
	if err == nil {
		err = decode(r.Body, &out)
	}
	return out, err
}

// Handle adds the method to h. The files are closed when f returns.
func (m Method[In, Out]) Handle(h Handlers, f func(context.Context, In, []*os.File) (Out, error)) {
	h[string(m)] = func(ctx context.Context, body []byte, files []*os.File) ([]byte, []*os.File, error) {
		var in In
		if err := decode(body, &in); err != nil {
			return nil, nil, err
		}

		out, err := f(ctx, in, files)
		if err != nil {
			return nil, nil, err
		}

		body, err = encodeBody(&out)
		return body, nil, err
	}
}

// Call calls the method in a child, and returns the file under the given name.
func (m FileMethod[In]) Call(ctx context.Context, p *Process, in In, name string) (*os.File, error) {
	r, err := p.call(ctx, string(m), &in, nil)
	files := filesOf(r.fds, name)
	if err == nil && len(files) != 1 {
		err = errors.New("expected one file from " + p.name)
	}
	if err != nil {
		closeAll(files)
		return nil, err
	}

	return files[0], nil
}

// Handle adds the method to h. The file is closed once it is sent.
func (m FileMethod[In]) Handle(h Handlers, f func(context.Context, In) (*os.File, error)) {
	h[string(m)] = func(ctx context.Context, body []byte, _ []*os.File) ([]byte, []*os.File, error) {
		var in In
		if err := decode(body, &in); err != nil {
			return nil, nil, err
		}

		file, err := f(ctx, in)
		if err != nil {
			return nil, nil, err
		}

		return nil, []*os.File{file}, nil
	}
}

func encodeBody(pointer any) ([]byte, error) {
	body, err := encode(pointer)
	if len(body) > largestBody {
		return nil, errTooLarge
	}
	return body, err
}
