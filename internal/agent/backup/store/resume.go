package store

import (
	"context"
	"errors"
	"io"
)

// errReplaced keeps a download from joining halves of two files.
var errReplaced = errors.New("the file was replaced during the download: try again")

// An opener opens a file at an offset. version changes when the file does.
type opener func(offset int64) (r io.ReadCloser, version string, err error)

// A resumer reads a file on another machine, and continues where it was if the connection breaks.
type resumer struct {
	ctx     context.Context //nolint:containedctx // that of one Get
	retrier *retrier
	open    opener

	body    io.ReadCloser // nil after a break
	version string
	offset  int64
	err     error // ends all further reads
}

func resume(ctx context.Context, retrier *retrier, open opener) (io.ReadCloser, error) {
	r := &resumer{ctx: ctx, retrier: retrier, open: open}
	if err := retrier.do(ctx, r.connect); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *resumer) connect() error {
	if r.body != nil {
		return nil
	}

	body, version, err := r.open(r.offset)
	if err != nil {
		return err
	}

	if r.offset > 0 && version != r.version {
		body.Close()
		return errReplaced
	}

	r.body = body
	r.version = version
	return nil
}

func (r *resumer) Read(p []byte) (n int, _ error) {
	if r.err != nil {
		return 0, r.err
	}

	var ended bool
	r.err = r.retrier.do(r.ctx, func() error {
		err := r.connect()
		if err != nil {
			return err
		}

		n, err = r.body.Read(p)
		r.offset += int64(n)

		ended = err == io.EOF
		if ended || err == nil {
			return nil
		}

		r.hangUp()
		if n > 0 { // the next read connects again
			return nil
		}

		return err
	})

	if ended {
		r.err = io.EOF
	}

	return n, r.err
}

func (r *resumer) hangUp() {
	if r.body != nil {
		r.body.Close() // nothing was written, so nothing can be lost
		r.body = nil
	}
}

func (r *resumer) Close() error {
	r.hangUp()
	r.err = io.ErrClosedPipe
	return nil
}
