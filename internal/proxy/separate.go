package proxy

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// Separate starts the privileged helper of a proxy that root has started, and makes o use it. Start
// later drops this whole process to user, before it accepts a connection. source is passed to the
// helper's load function. Call stop after the proxy has ended.
func Separate[S any](o *Options, helper privsep.Helper[HelperSettings[S]], source S, user privsep.User) (stop func(), err error) {
	options := helperOptions{o.Socket, o.State, o.Command, user.UID, o.Predecessor != nil}
	h, err := helper.Start(HelperSettings[S]{source, options})
	if err != nil {
		return nil, err
	}

	privsep.UseFilesOf(h)
	checker.UseHelper(h)
	o.helper = h
	o.user = user

	o.Load = func() (*model.Config, error) {
		l, err := loadConfig.Call(context.Background(), h, privsep.None{})
		for _, warning := range l.Warnings {
			o.Log.Warn(warning)
		}
		return l.Config, err
	}

	return h.Close, nil
}

// dropRoot switches the process to the proxy's user, and warns of files to which that user has too
// little or too much access. It does nothing without a helper.
func (o *Options) dropRoot() error {
	if o.helper == nil {
		return nil
	}

	// Go reads the CA certificates only once, and these files may be readable only by root.
	if os.Getenv("SSL_CERT_FILE")+os.Getenv("SSL_CERT_DIR") != "" {
		_, _ = x509.SystemCertPool()
	}

	warning, err := privsep.Drop(o.user)
	if err != nil {
		return err
	}
	if warning != "" {
		o.Log.Warn("The proxy " + warning)
		return nil
	}

	for path, mode := range systemFiles() {
		if errors.Is(unix.Access(path, mode), unix.EACCES) {
			o.Log.Warn("The proxy's user can't use a file that it needs: open it to that user, or add --user root", "path", path)
		}
	}

	for _, file := range []string{o.File, o.Command[0]} {
		if path := writable(file); path != "" {
			o.Log.Warn("The proxy's user can change what root reads or runs: let only root write it", "path", path)
		}
	}

	return nil
}

// systemFiles returns the files that the proxy uses without its helper, each with the access that it needs.
func systemFiles() map[string]uint32 {
	return map[string]uint32{
		"/etc/hosts":               unix.R_OK,
		"/etc/resolv.conf":         unix.R_OK,
		os.Getenv("NOTIFY_SOCKET"): unix.W_OK,
	}
}

// CheckWithoutRoot returns notes on the files that a proxy may be unable to use once it has dropped
// root. Each note is reported at line 1 of file, which is the configuration file.
func CheckWithoutRoot(file string, c *model.Config) (notes []syntax.Finding) {
	note := func(path string, cure any) {
		reason := fmt.Sprintf("a proxy that root starts may be unable to use %s: %v", path, cure)
		notes = append(notes, syntax.Finding{
			At:       syntax.Position{File: file, Line: 1},
			Severity: syntax.Note,
			Reason:   reason,
		})
	}

	for path, access := range systemFiles() {
		if info, err := os.Stat(path); err == nil && uint32(info.Mode())&access == 0 {
			note(path, "open it to all users, or add --user root")
		}
	}

	for path := range namedBy(c).files {
		if f, err := (privsep.Policy{UID: privsep.Nobody.UID}).Open(path, unix.O_PATH, 0); err == nil {
			f.Close()
		} else if errors.Is(err, privsep.ErrLink) && filepath.IsAbs(path) { // each relative path is listed in both forms
			note(path, err)
		}
	}

	slices.SortFunc(notes, func(a, b syntax.Finding) int { return strings.Compare(a.Reason, b.Reason) })
	return notes
}

// writable returns the file or folder through which this process can replace a file, or "".
func writable(file string) string {
	for path := file; filepath.IsAbs(path) && path != "/"; path = filepath.Dir(path) {
		info, err := os.Stat(path)
		if err == nil && info.Mode()&os.ModeSticky == 0 && unix.Access(path, unix.W_OK) == nil {
			return path
		}
	}

	return ""
}
