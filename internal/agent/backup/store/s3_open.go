package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"

	"github.com/drover-lvs/drover/internal/text/input"
)

// The values of the keyword bucket_lookup.
const (
	lookupAuto = "auto"
	lookupHost = "host" // https://BUCKET.s3.example.com/KEY
	lookupPath = "path" // https://s3.example.com/BUCKET/KEY
)

var lookups = map[string]minio.BucketLookupType{lookupHost: minio.BucketLookupDNS, lookupPath: minio.BucketLookupPath}

func openS3(ctx context.Context, c Config, t timeouts) (Store, error) {
	endpoint, err := c.endpoint()
	if err != nil {
		return nil, err
	}

	keys, err := readCredentials(c.Credentials)
	if err != nil {
		return nil, err
	}

	transport, err := minio.DefaultTransport(endpoint.Scheme == "https")
	if err != nil {
		return nil, err
	}

	transport.ResponseHeaderTimeout = 0 // the stallGuard has one for each kind of request
	b := &bucket{config: c, transport: transport, retrier: retrier{timeouts: t}}

	// Wrong keys or a wrong bucket show here, not after the first gigabytes.
	err = b.connect(ctx, endpoint, keys, c.BucketLookup)
	refusal := s3Error(err)
	isAutoLookup := c.BucketLookup == "" || c.BucketLookup == lookupAuto
	if refusal.StatusCode != 0 && isAutoLookup && !isAddress(endpoint) {
		if b.connect(ctx, endpoint, keys, lookupHost) == nil && b.isInHost(ctx) {
			return b, nil
		}
		if refusal.Code != "SignatureDoesNotMatch" && refusal.Code != "InvalidAccessKeyId" {
			err = fmt.Errorf("%s; if the service needs the bucket in the host name, set bucket_lookup host",
				strings.TrimSuffix(err.Error(), "."))
		}
	}

	if err != nil {
		b.Close()
		return nil, fmt.Errorf("connect to %s at %s: %w", c, c.Endpoint, err)
	}

	return b, nil
}

// connect creates the S3 client and tests it with a listing.
func (b *bucket) connect(ctx context.Context, endpoint *url.URL, keys *credentials.Credentials, lookup string) error {
	client, err := minio.NewCore(endpoint.Host, &minio.Options{
		Creds:        keys,
		Secure:       endpoint.Scheme == "https",
		Region:       b.config.Region,
		BucketLookup: lookups[lookup],
		Transport:    stallGuard{b.transport, b.retrier.timeouts}, MaxRetries: 3, // the retrier does the waiting
	})
	if err != nil {
		return err
	}

	b.client = client
	_, err = b.list(ctx, "none")
	return err
}

// isInHost reports whether the S3 service takes the bucket's name from the host name
// (virtual-hosted style). A listing can't show that: a path-style service answers with its list of
// buckets, which looks like an empty repository. So isInHost requests a random key, and expects
// NoSuchKey. A path-style service takes the key for a bucket, and answers NoSuchBucket.
func (b *bucket) isInHost(ctx context.Context) bool {
	body, _, _, err := b.client.GetObject(ctx, b.config.Host, strings.ToLower(rand.Text()), minio.GetObjectOptions{})
	if err == nil {
		body.Close()
	}
	return s3Error(err).Code == minio.NoSuchKey
}

func isAddress(endpoint *url.URL) bool {
	_, err := netip.ParseAddr(endpoint.Hostname())
	return err == nil
}

// s3Error returns the S3 error response inside err, or the zero value.
func s3Error(err error) minio.ErrorResponse {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	return answer
}

// readCredentials reads the file that the configuration names, and looks nowhere else.
func readCredentials(file string) (*credentials.Credentials, error) {
	text, err := input.ReadKeys(file)
	if err != nil {
		return nil, fmt.Errorf("credentials: %w", err)
	}

	keys := credentials.NewFileAWSCredentials(file, "default") // it follows changes of the file, but needs plain text
	if profiles, err := ini.Load(text); err == nil && !complete(keys) {
		value := func(name string) string { return profiles.Section("default").Key(name).String() }
		keys = credentials.NewStaticV4(value("aws_access_key_id"), value("aws_secret_access_key"), value("aws_session_token"))
	}

	if !complete(keys) {
		// The parser's own error would quote the line, and the secret in it.
		return nil, fmt.Errorf("%s: expected the lines [default], aws_access_key_id = ... and aws_secret_access_key = ... in it", file)
	}

	return keys, nil
}

func complete(keys *credentials.Credentials) bool {
	v, err := keys.GetWithContext(nil)
	return err == nil && v.AccessKeyID != "" && v.SecretAccessKey != ""
}
