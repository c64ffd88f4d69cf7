// Package configfile manages the director's configuration file. It loads the file, shows it with secrets masked, checks
// and applies new texts, stores their history, and rolls back changes that are not confirmed.
package configfile

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// A Loader reads the director's configuration file at startup and on each reload. At startup it is as tolerant as
// keepalived: it logs errors and skips the faulty parts. It refuses a reload if the file has errors that the running
// configuration does not have, so that a typo or a half-saved file can't remove a pool.
type Loader struct {
	File                string
	ID                  string // -i
	Namespace           string // -s
	VRRPOnly, CheckOnly bool   // -P, -C
	Notes               bool   // log notes too
	Log                 *slog.Logger
	// CheckProxy checks the proxy's blocks in a draft. A mistake in them never keeps the director from loading a file.
	CheckProxy func([]syntax.Statement) []syntax.Finding
	// Prepare gets the first configuration before its findings are logged. Its error ends Begin. It may be nil.
	Prepare func(*config.Config) error

	mu       sync.Mutex     // protects what follows
	first    *config.Config // the result of Begin, until Load returns it
	accepted map[string]int // errors of the file in force, and how often it has them
	pools    int            // virtual servers of the file in force
	text     string         // of the file in force
	process  config.Process // of the first file
	trusted  *string        // a text that Load accepts despite any errors
}

// Begin reads the file at startup and logs its findings. It returns an error only if the file can't be used at all.
func (l *Loader) Begin() (*config.Config, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	var main mainFile
	c, findings, err := l.read(&main)
	if err == nil && l.Prepare != nil {
		err = l.Prepare(c)
	}
	if err != nil {
		return nil, err
	}

	l.logFindings(findings)
	l.process = c.Global.Process
	l.first = c
	l.accepted = errorsOf(findings)
	l.pools = len(c.VirtualServers)
	l.text = *main.text

	return c, nil
}

// Load returns the configuration that Begin read, on its first call. Later calls read the file again, and return an
// error if the reload is refused.
func (l *Loader) Load() (*config.Config, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if c := l.first; c != nil {
		l.first = nil
		return c, nil
	}

	var main mainFile
	c, findings, err := l.read(&main)
	if err == nil && (l.trusted == nil || *l.trusted != *main.text) {
		err = l.judge(c, findings)
	}
	if err != nil {
		return nil, err
	}

	l.logFindings(findings)
	l.accepted = errorsOf(findings)
	l.pools = len(c.VirtualServers)
	l.text = *main.text

	return c, nil
}

// try returns what Load would return if the file contained text, and the findings. It changes nothing.
func (l *Loader) try(text string) (*config.Config, []syntax.Finding, error) {
	c, findings, err := l.read(&mainFile{text: &text})
	if err != nil {
		return nil, nil, err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	return c, findings, l.judge(c, findings)
}

// trusting runs the given reload function. Meanwhile, Load accepts the configuration file despite
// any errors if its content equals text. A rollback needs that: the earlier text may have errors
// that were fixed since.
func (l *Loader) trusting(text string, reload func() error) error {
	trust := func(text *string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.trusted = text
	}

	trust(&text)
	defer trust(nil)

	return reload()
}

func (l *Loader) inForce() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text
}

// judge returns an error if c may not replace the running configuration: it has new errors, renames or moves the
// director, or removes all virtual servers.
func (l *Loader) judge(c *config.Config, findings []syntax.Finding) error {
	if err := l.refuse(findings); err != nil {
		return err
	}

	if p := &c.Global.Process; p.Namespace != l.process.Namespace || p.Instance != l.process.Instance {
		return fmt.Errorf("%s: a reload can't change net_namespace or instance; restart the director", l.File)
	}

	if len(c.VirtualServers) == 0 && l.pools > 0 {
		return fmt.Errorf("%s: the new configuration has no virtual servers; to remove them all, stop the director", l.File)
	}

	return nil
}

// A mainFile is a syntax.Watcher that records the text of the main configuration file. If text is already set, the
// parser gets that text in place of the file's.
type mainFile struct {
	syntax.Unwatched
	text *string
	seen bool
}

// Text implements syntax.Watcher.
func (m *mainFile) Text(_, text string) string {
	if m.seen {
		return text
	}

	m.seen = true
	if m.text == nil {
		m.text = &text
	}

	return *m.text
}

func (l *Loader) read(main *mainFile) (*config.Config, []syntax.Finding, error) {
	o := config.Options{ID: l.ID, Namespace: l.Namespace, Watch: main}
	if main.text != nil { // a draft gets the warnings of "drover config check"
		o.HasInterface = config.HostInterfaces()
		o.CheckProxy = l.CheckProxy
	}

	c, findings, err := parts.Load(l.File, o)
	if err == nil {
		Restrict(c, l.VRRPOnly, l.CheckOnly)
	}

	return c, findings, err
}

// Restrict removes from c what a director does not run with -P (vrrpOnly) or -C (checkOnly).
func Restrict(c *config.Config, vrrpOnly, checkOnly bool) {
	if vrrpOnly {
		c.VirtualServers = nil
		c.Files = nil
		config.Set[*zoneconf.Zone](c, nil)
	}

	if checkOnly {
		c.VRRP = vrrpconf.VRRP{Defaults: c.VRRP.Defaults, Files: c.VRRP.Files} // which FILE_CHECKs have too
	}
}

// logFindings logs the findings of an accepted file. It skips notes unless l.Notes is set.
func (l *Loader) logFindings(findings []syntax.Finding) {
	for _, f := range syntax.Shown(findings) {
		if f.Severity > syntax.Note || l.Notes {
			l.Log.Warn(f.String())
		}
	}
}

// refuse returns an error that lists the new errors among the findings of a reloaded file, or nil if there are none. An
// error is new if the running configuration does not have it.
func (l *Loader) refuse(findings []syntax.Finding) error {
	seen := map[string]int{}
	var fresh []error
	for _, f := range findings {
		if !refused(&f) {
			continue
		}

		text := errorText(&f)
		seen[text]++
		if seen[text] > l.accepted[text] {
			fresh = append(fresh, errors.New(f.String()))
		}
	}

	const shown = 5
	if n := len(fresh) - shown; n > 0 {
		fresh = append(fresh[:shown], fmt.Errorf("and %d more; \"drover config check\" shows all", n))
	}

	return errors.Join(fresh...)
}

// refused reports whether a finding can block a reload. Errors can, and so can a missing file, because all of its
// settings would be lost.
func refused(f *syntax.Finding) bool { return f.Severity >= syntax.Error || f.Missing }

func errorsOf(findings []syntax.Finding) map[string]int {
	counts := map[string]int{}
	for _, f := range findings {
		if refused(&f) {
			counts[errorText(&f)]++
		}
	}

	return counts
}

// errorText returns a finding's keyword and reason, to compare errors across reloads. It omits the line number, which
// changes when other lines are edited.
func errorText(f *syntax.Finding) string { return f.Keyword + ": " + f.Reason }
