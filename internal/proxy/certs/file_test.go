package certs

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestChoose(t *testing.T) {
	m := manager(t, "", &model.Config{ACME: model.ACME{Directory: directory}, Sites: []model.Site{
		site("pending.example", model.Certificate{Auto: true}),
		site("a.example", sample{label: "rsa", names: "a.example", key: must.Get(rsa.GenerateKey(rand.Reader, 1024))}.file(t),
			sample{label: "ecdsa", names: "a.example"}.file(t)),
		site("b.example c.example lacking.example *.d.example", sample{label: "expired", names: "b.example", age: 91 * day}.file(t),
			sample{label: "b", names: "b.example"}.file(t), sample{label: "c", names: "C.example *.d.example"}.file(t)),
		site("borrows.d.example"),
	}})

	for name, want := range map[string]string{
		"a.example": "ecdsa", "A.Example.": "ecdsa", "b.example": "b", "c.example": "c", "x.d.example": "c", "borrows.d.example": "c",
		"lacking.example": "b", "unknown.example": "ecdsa", "": "ecdsa", "pending.example": "none",
	} {
		expect(t, name, m.served(name), want)
	}

	expect(t, "a client with only RSA", m.served("a.example", tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256), "rsa")
	expect(t, "uncovered", fmt.Sprint(m.Report(time.Now()).Uncovered), "[{lacking.example :0}]")
}

func TestBadFiles(t *testing.T) {
	folder := t.TempDir()
	chain, key := sample{names: "a.example"}.parts()
	_, otherKey := sample{names: "a.example"}.parts()
	for _, row := range []struct{ name, chain, key, want string }{
		{"empty", "", key, "chain: it has no certificate"},
		{"swapped", key, chain, "chain: it has no certificate"},
		{"a cut intermediate", chain + chain[:100], key, "chain: a PEM block is cut off"},
		{"no key", chain, chain, "key: it has no private key"},
		{"a cut key", chain, key[:80], "key: the key is damaged"},
		{"another key", chain, otherKey, "key: the key does not belong"},
		{"a passphrase", chain, "-----BEGIN ENCRYPTED PRIVATE KEY-----", "key: the key has a passphrase"},
	} {
		_, err := readPair(write(t, filepath.Join(folder, "chain"), row.chain), write(t, filepath.Join(folder, "key"), row.key))
		expectError(t, row.name, err, row.want)
	}

	_, err := readPair(write(t, filepath.Join(folder, "windows"), "\ufeff"+strings.ReplaceAll(chain+key, "\n", "\r\n")), "")
	expect(t, "saved on Windows", err, nil)
	pasted := strings.NewReplacer(" ", "\u00a0", "\n", "\n    ").Replace(strings.TrimSpace(chain) + key)
	_, err = readPair(write(t, filepath.Join(folder, "pasted"), pasted), "")
	expect(t, "pasted from a web page", err, nil)
	_, err = readPair(folder, "")
	expectError(t, "a folder", err, "expected a regular file")
	_, err = readPair(filepath.Join(folder, "absent"), "")
	expectError(t, "no file", err, "absent: no such file")
}

// As certbot does, the test points two links at new files, one after the other.
func TestChangedFiles(t *testing.T) {
	folder := t.TempDir()
	files := model.Certificate{File: filepath.Join(folder, "fullchain.pem"), KeyFile: filepath.Join(folder, "privkey.pem")}

	link := func(path, text string) {
		_ = os.Remove(path)
		must.NoError(t, os.Symlink(write(t, filepath.Join(folder, rand.Text()), text), path))
	}

	chain, key := sample{label: "old", names: "a.example"}.parts()
	link(files.File, chain)
	link(files.KeyFile, key)

	m := manager(t, "", &model.Config{Sites: []model.Site{site("a.example b.example", files)}})
	step := func(what, want, trouble string) {
		t.Helper()

		m.refreshFiles(time.Now())
		expect(t, what, m.served("a.example"), want)
		if trouble == "" {
			expect(t, what, m.first().Error, "")
		} else {
			expectError(t, what, errors.New(m.first().Error), trouble)
		}
	}

	chain, key = sample{label: "new", names: "a.example b.example"}.parts()
	link(files.File, chain)
	step("half of the pair", "old", "does not belong")
	expect(t, "uncovered names", len(m.Report(time.Now()).Uncovered), 1)
	link(files.KeyFile, key)
	step("the whole pair", "new", "")
	expect(t, "uncovered names", len(m.Report(time.Now()).Uncovered), 0)
	write(t, files.File, chain[:200])
	step("half written", "new", "cut off")
	chain, key = sample{label: "expired", names: "a.example", age: 100 * day}.parts()
	link(files.File, chain)
	link(files.KeyFile, key)
	step("an expired one", "new", "valid only from")
}

func TestStates(t *testing.T) {
	for _, row := range []struct {
		life, left time.Duration
		want       State
	}{
		{90 * day, 15 * day, Valid},
		{90 * day, 13 * day, Expiring},
		{90 * day, 2 * day, Ending},
		{90 * day, -time.Hour, Expired},
		{90 * day, 91 * day, Early},
		{6 * day, 2 * day, Valid},
		{6 * day, 23 * time.Hour, Expiring},
		{6 * day, 11 * time.Hour, Ending},
	} {
		pair := must.Get(parseFor("a.example", sample{names: "a.example", life: row.life, age: row.life - row.left}.pem()))
		expect(t, fmt.Sprint(row.left, " of ", row.life), describe(pair, time.Now()).State, row.want)
	}
}

func TestKeysStayOutOfWebTrees(t *testing.T) {
	own := sample{names: "a.example"}.file(t)
	web := t.TempDir()

	serving := func(c *model.Config, root string) *model.Config {
		c.Sites[0].Default.Files = &model.Files{Root: root}
		return c
	}

	link := filepath.Join(t.TempDir(), "link")
	must.NoError(t, os.Symlink(web, link))
	const want = "would serve its private key"
	expectError(t, "a key file", New(Options{}).load(serving(&model.Config{Sites: []model.Site{site("a.example", own)}}, filepath.Dir(own.File))), want)
	expectError(t, "the store", New(Options{Folder: link + "/state/certificates"}).load(serving(autoConfig("a.example"), web)), want)
	expect(t, "beside the root", New(Options{Folder: web + "-state"}).load(serving(autoConfig("a.example"), web)), nil)
}
