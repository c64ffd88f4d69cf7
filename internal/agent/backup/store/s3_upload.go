package store

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

// A file whose size is not known beforehand goes up in parts, one in memory at a time. S3 takes 10,000 parts: 625 GiB.
const (
	partSize  = 64 << 20
	mostParts = 10_000
	smallFile = 8 << 20 // goes up in one request
)

// uploadMark is metadata that identifies the upload which made an object.
const uploadMark = "X-Amz-Meta-Drover-Upload"

func (b *bucket) upload(ctx context.Context, key string, r io.Reader) error {
	head, err := io.ReadAll(io.LimitReader(r, smallFile))
	if err != nil {
		return err
	}
	if len(head) == smallFile {
		return b.uploadParts(ctx, key, io.MultiReader(bytes.NewReader(head), r))
	}

	return b.do(ctx, func() error {
		_, err := b.client.Client.PutObject(ctx, b.config.Host, key, bytes.NewReader(head), int64(len(head)), minio.PutObjectOptions{SendContentMd5: true})
		return err
	})
}

// uploadParts sends r as a multipart upload. It retries each part on its own, and aborts the upload on an error.
func (b *bucket) uploadParts(ctx context.Context, key string, r io.Reader) error {
	var id string
	mark := rand.Text()
	err := b.do(ctx, func() (err error) {
		id, err = b.client.NewMultipartUpload(ctx, b.config.Host, key, minio.PutObjectOptions{UserMetadata: map[string]string{uploadMark: mark}})
		return err
	})
	if err != nil {
		return err
	}

	parts, err := b.sendParts(ctx, key, id, r)
	if err == nil {
		err = b.do(ctx, func() error { return b.complete(ctx, key, id, mark, parts) })
	}
	if err != nil { // the service charges for parts until they are removed
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = b.client.AbortMultipartUpload(ctx, b.config.Host, key, id)
	}

	return err
}

func (b *bucket) sendParts(ctx context.Context, key, id string, r io.Reader) (parts []minio.CompletePart, _ error) {
	buffer := make([]byte, partSize)
	for number := 1; ; number++ {
		n, err := io.ReadFull(r, buffer)
		switch {
		case err == io.EOF:
			return parts, nil
		case err != nil && err != io.ErrUnexpectedEOF: // a source never returns that one itself
			return nil, err
		case number > mostParts:
			return nil, fmt.Errorf("a file in S3 can have %d GiB at most: use a folder or SSH", mostParts*partSize>>30)
		}

		sum := md5.Sum(buffer[:n])
		options := minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:])}

		var part minio.ObjectPart
		err = b.do(ctx, func() (err error) {
			part, err = b.client.PutObjectPart(ctx, b.config.Host, key, id, number, bytes.NewReader(buffer[:n]), int64(n), options)
			return err
		})
		if err != nil {
			return nil, err
		}

		parts = append(parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
	}
}

// complete finishes a multipart upload. If the response to an earlier attempt was lost, the upload
// is gone and the object exists. That counts as success if the object's metadata holds mark, the
// value that identifies this upload.
func (b *bucket) complete(ctx context.Context, key, id, mark string, parts []minio.CompletePart) error {
	_, err := b.client.CompleteMultipartUpload(ctx, b.config.Host, key, id, parts, minio.PutObjectOptions{})
	if s3Error(err).Code != minio.NoSuchUpload {
		return err
	}

	object, statErr := b.client.StatObject(ctx, b.config.Host, key, minio.StatObjectOptions{})
	if statErr == nil && object.Metadata.Get(uploadMark) == mark {
		return nil
	}

	return err
}
