package store

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
)

// A bucket is a Store in S3-compatible storage, where an object is there whole or not at all.
type bucket struct {
	config    Config
	client    *minio.Core
	transport *http.Transport
	retrier   retrier
}

func (b *bucket) key(name string) string { return path.Join(b.config.Path, name)[1:] }

// do repeats a request while the service is busy or out of reach.
func (b *bucket) do(ctx context.Context, request func() error) error {
	return b.retrier.do(ctx, func() error { return classifyS3(request()) })
}

// classifyS3 wraps err in a temporaryError, unless the service has refused the request for good.
func classifyS3(err error) error {
	answer := s3Error(err)
	switch status := answer.StatusCode; {
	case err == nil:
		return nil
	case status == 0, status == http.StatusRequestTimeout, status == http.StatusTooManyRequests,
		status >= 500 && status != http.StatusNotImplemented && status != http.StatusInsufficientStorage,
		answer.Code == "RequestTimeout", answer.Code == "InternalError":
		return temporaryError{err}
	}

	return err
}

func (b *bucket) Put(ctx context.Context, name string, r io.Reader) error {
	if err := checkName(name); err != nil {
		return err
	}
	from := &source{ctx: ctx, r: r}
	return b.config.failed("write", name, from.blame(b.upload(ctx, b.key(name), from)))
}

func (b *bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}

	r, err := resume(ctx, &b.retrier, func(offset int64) (io.ReadCloser, string, error) {
		return b.openAt(ctx, b.key(name), offset)
	})
	if err != nil {
		return nil, b.config.failed("read", name, err)
	}

	return &download{ctx, r, b.config, name}, nil
}

// openAt opens an object at offset, and returns its ETag as the version.
func (b *bucket) openAt(ctx context.Context, key string, offset int64) (io.ReadCloser, string, error) {
	var options minio.GetObjectOptions
	if offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}

	body, object, header, err := b.client.GetObject(ctx, b.config.Host, key, options)
	if s3Error(err).Code == minio.NoSuchKey {
		return nil, "", fs.ErrNotExist
	}
	if err != nil {
		return nil, "", classifyS3(err)
	}

	if header.Get("Content-Range") == "" { // a server may ignore Range: RFC 9110, Section 14.2
		if _, err := io.CopyN(io.Discard, body, offset); err != nil {
			body.Close()
			if err == io.EOF {
				err = errReplaced
			}
			return nil, "", err
		}
	}

	return body, object.ETag, nil
}

func (b *bucket) List(ctx context.Context, folder string) ([]File, error) {
	folder, err := checkFolder(folder)
	if err != nil {
		return nil, err
	}

	files, err := b.list(ctx, folder)
	if err != nil {
		return nil, b.config.failed("list", folder, err)
	}

	return sorted(files), nil
}

func (b *bucket) list(ctx context.Context, folder string) (files []File, err error) {
	prefix := strings.TrimPrefix(b.key(folder)+"/", "/")
	err = b.do(ctx, func() error {
		files = nil
		for object := range b.client.ListObjectsIter(ctx, b.config.Host, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
			if object.Err != nil {
				return object.Err
			}
			if !strings.HasSuffix(object.Key, "/") { // a folder, as consoles make them
				files = append(files, File{path.Join(folder, strings.TrimPrefix(object.Key, prefix)), object.Size})
			}
		}

		return ctx.Err() // a cancelled listing ends without an error
	})

	return files, err
}

func (b *bucket) Remove(ctx context.Context, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	return b.config.failed("remove", name, b.do(ctx, func() error {
		return b.client.RemoveObject(ctx, b.config.Host, b.key(name), minio.RemoveObjectOptions{})
	}))
}

func (b *bucket) Close() error {
	b.transport.CloseIdleConnections()
	return nil
}
