//go:build s3

package store

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// TestS3 needs versitygw, an S3 gateway over a folder: make test-backup-s3 builds it.
func TestS3(t *testing.T) {
	const address = "192.0.2.1:7070"
	folder := t.TempDir()
	must.NoError(t, os.Mkdir(filepath.Join(folder, "site"), 0o700))

	gateway := exec.CommandContext(t.Context(), "versitygw", "--quiet", "--access", "id", "--secret", "se/cr+et", "--port", address, "posix", folder)
	gateway.Stderr = os.Stderr
	must.NoError(t, gateway.Start())
	t.Cleanup(func() { _ = gateway.Wait() })

	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			conn.Close()
			break
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}

	at := func(bucket, path, keys string) Config {
		file := filepath.Join(t.TempDir(), "credentials")
		must.NoError(t, os.WriteFile(file, []byte(keys), 0o600))
		return Config{Scheme: "s3", Host: bucket, Path: path, Endpoint: "http://" + address, Credentials: file}
	}

	const keys = "\ufeff[default]\r\naws_access_key_id = id\r\naws_secret_access_key = se/cr+et"
	keepsPromises(t, opened(t, at("site", "/", keys)), smallFile)
	keepsPromises(t, opened(t, at("site", "/web/shop", keys)), partSize+17)
	refused(t, at("site", "/", keys+"x"), "signature")
	refused(t, at("other", "/", keys), "bucket does not exist")
	refused(t, at("site", "/", "id:se/cr+et"), "expected the lines [default]")
}
