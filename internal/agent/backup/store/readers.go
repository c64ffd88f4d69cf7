package store

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
)

// A source wraps the reader passed to Put. The SFTP and S3 clients treat io.ErrUnexpectedEOF as the
// regular end, and would store half a file. So source returns a generic error to them, and saves
// the real error for its method blame.
type source struct {
	ctx context.Context //nolint:containedctx // that of one Put
	r   io.Reader
	err atomic.Pointer[error]
}

func (s *source) Read(p []byte) (n int, err error) {
	err = s.ctx.Err()
	if err == nil {
		n, err = s.r.Read(p)
	}
	if err == nil || err == io.EOF {
		return n, err
	}

	s.err.CompareAndSwap(nil, new(err))
	return 0, errors.New("the source failed")
}

// blame returns the error that a failed upload should report: the source's read error if there was
// one, and otherwise the upload's own error, writing.
func (s *source) blame(writing error) error {
	if err := s.err.Load(); err != nil {
		return *err
	}
	return writing
}

// A download is the reader that Get returns. It fails when its context ends, and its errors name the file.
type download struct {
	ctx context.Context //nolint:containedctx // that of one Get
	io.ReadCloser
	config Config
	name   string
}

func (d *download) Read(p []byte) (int, error) {
	if err := d.ctx.Err(); err != nil {
		return 0, err
	}

	n, err := d.ReadCloser.Read(p)
	if err == io.EOF {
		return n, err
	}

	return n, d.config.failed("read", d.name, err)
}
