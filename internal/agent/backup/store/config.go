package store

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// A Config says where a Store is. It holds no secret, only the names of files that do.
type Config struct {
	Scheme string // "" for a folder, "ssh" or "s3"
	User   string // ssh
	Host   string // ssh: HOST or HOST:PORT; s3: the bucket
	Path   string // begins with /

	Key, KnownHosts               string // ssh: file names; if empty, ssh's own configuration decides
	Endpoint, Region, Credentials string // s3
	BucketLookup                  string // s3: "auto" or "", "host" or "path"

	dialer *remote.Dialer // ssh: see PacedBy
}

// String returns the store's address in the form that Parse accepts.
func (c Config) String() string {
	switch {
	case c.Scheme == "":
		return c.Path
	case c.User != "":
		return c.Scheme + "://" + c.User + "@" + c.Host + c.Path
	}

	return c.Scheme + "://" + c.Host + c.Path
}

// Parse reads /FOLDER, ssh://[USER@]HOST[:PORT]/FOLDER or s3://BUCKET[/PREFIX]. The path is taken as it is written.
func Parse(text string) (Config, error) {
	if path.IsAbs(text) {
		return Config{Path: path.Clean(text)}, nil
	}

	scheme, rest, _ := strings.Cut(text, "://")
	if login, _, ok := strings.Cut(rest, "@"); ok && scheme == "s3" && strings.Contains(login, ":") {
		return Config{}, errors.New("expected no keys in the address: put them in a file, and name it with credentials")
	}

	authority, folder, hasFolder := strings.Cut(rest, "/")
	wrong := fmt.Errorf("%q: expected /FOLDER, ssh://USER@HOST/FOLDER or s3://BUCKET/PREFIX", text)
	u, err := url.Parse("//" + authority)
	if err != nil || u.Hostname() == "" || strings.HasPrefix(u.Host, "-") {
		return Config{}, wrong
	}

	if _, ok := u.User.Password(); ok {
		return Config{}, errors.New("expected no password in the address: SSH logs in with a key")
	}

	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return Config{}, fmt.Errorf("%q: expected a port from 1 to 65535", text)
	}

	isSSH := scheme == "ssh" && hasFolder
	isS3 := scheme == "s3" && u.User == nil && u.Port() == ""
	if isSSH || isS3 {
		return Config{Scheme: scheme, User: u.User.Username(), Host: u.Host, Path: path.Clean("/" + folder)}, nil
	}

	return Config{}, wrong
}

var keywords = keyword.Table[Config]{
	keyword.Path("key", "ssh: the private key; default: what root's ssh uses", func(c *Config) *string {
		return &c.Key
	}),
	keyword.Path("known_hosts", "ssh: the file that has the machine's host key; default: what root's ssh uses", func(c *Config) *string {
		return &c.KnownHosts
	}),
	keyword.Text("endpoint", "URL", "s3: the service, as https://s3.example.com", func(c *Config) *string {
		return &c.Endpoint
	}),
	keyword.Text("region", "NAME", "s3: the bucket's region; default: ask the service", func(c *Config) *string {
		return &c.Region
	}),
	keyword.Path("credentials", "s3: a file in the form of ~/.aws/credentials, with a profile [default]", func(c *Config) *string {
		return &c.Credentials
	}),
	keyword.Of("bucket_lookup", "auto|host|path", "s3: whether the bucket goes into the host name or the path of a request; default: auto, which tries both",
		readLookup, func(c *Config) *string { return &c.BucketLookup }),
}

func readLookup(l *keyword.Line) (string, error) {
	word, err := l.Text()
	if err == nil && word != lookupAuto && word != lookupHost && word != lookupPath {
		return "", fmt.Errorf("%q: expected auto, host or path", word)
	}
	return word, err
}

// Keyword returns the configuration keyword "repository PLACE", with an optional block for the settings of SSH and S3.
func Keyword[T any](at func(*T) *Config) keyword.Row[T] {
	begin := func(t *T, l *keyword.Line) (*Config, error) {
		text, err := l.Text()
		if err == nil {
			*at(t), err = Parse(text)
		}

		_, folder, _ := strings.Cut(strings.TrimPrefix(text, "ssh://"), "/")
		if err == nil && at(t).Scheme == "ssh" && looksRelative(folder) {
			l.Warn("%q means %s, not a folder in the user's home: write the whole path", text, at(t).Path)
		}

		return at(t), err
	}

	return keyword.OptionalBlock("repository", "PLACE [{ ... }]", "where backups go: /FOLDER, ssh://USER@HOST:PORT/FOLDER or s3://BUCKET/PREFIX",
		keywords, begin, func(_ *T, c *Config) error { return c.check() })
}

// looksRelative reports whether the folder of an SSH address begins as borg and git write one in the user's home.
func looksRelative(folder string) bool {
	return strings.HasPrefix(folder, "~") || strings.HasPrefix(folder+"/", "./")
}

func (c Config) check() error {
	switch {
	case c.Path == "":
		return errors.New("expected a repository")
	case c.Scheme != "ssh" && c.Key+c.KnownHosts != "":
		return errors.New("key and known_hosts are for a repository that begins with ssh://")
	case c.Scheme != "s3" && c.Endpoint+c.Region+c.Credentials != "":
		return errors.New("endpoint, region and credentials are for a repository that begins with s3://")
	case c.Scheme != "s3" && c.BucketLookup != "":
		return errors.New("bucket_lookup is for a repository that begins with s3://")
	case c.Scheme != "s3":
		return nil
	case c.Endpoint == "" || c.Credentials == "":
		return errors.New("expected { endpoint URL  credentials PATH } after an s3:// repository")
	}

	endpoint, err := c.endpoint()
	if err == nil && c.BucketLookup == lookupHost && isAddress(endpoint) {
		return errors.New("bucket_lookup host: expected an endpoint with a host name, not an address")
	}

	return err
}

func (c Config) endpoint() (*url.URL, error) {
	u, err := url.Parse(c.Endpoint)
	if err != nil || !isBareHTTPHost(u) {
		return nil, errors.New("endpoint: expected https://HOST or https://HOST:PORT, without a bucket")
	}

	return u, nil
}

// isBareHTTPHost reports whether u is an HTTP or HTTPS URL with a host, and without a user or a path.
func isBareHTTPHost(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasPath := strings.Trim(u.Path, "/") != ""
	return isHTTP && u.Host != "" && u.User == nil && !hasPath
}

// Open connects to the Store that c describes. ctx applies only to this call. If a connection stalls or breaks later,
// the Store's methods reconnect and resume. They give up after two minutes without progress.
func Open(ctx context.Context, c Config) (Store, error) { return open(ctx, c, defaultTimeouts) }

func open(ctx context.Context, c Config, t timeouts) (Store, error) {
	if err := c.check(); err != nil {
		return nil, err
	}

	switch c.Scheme {
	case "ssh":
		return openSSH(ctx, c, t)
	case "s3":
		return openS3(ctx, c, t)
	}

	return &tree{config: c, disks: local{}}, nil
}
