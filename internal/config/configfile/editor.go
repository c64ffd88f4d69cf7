package configfile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
)

// An Editor shows and changes the configuration file for the API. Included files are read, but never shown or written.
type Editor struct {
	Loader *Loader
	Folder string // of the history
	// Reload makes the director call Loader.Load, and puts the result in force.
	Reload func(context.Context, control.Caller) error
	// ReloadOthers, unless nil, reloads the other programs that read the file, such as the proxy.
	ReloadOthers func(context.Context, control.Caller) error
	// Record receives the rollbacks that the Editor makes on its own, without an API request.
	Record func(control.Change)

	mu        sync.Mutex      // protects the file, the history and what follows
	recovered *control.Change // the rollback that Recover made, until Run records it
	noTrial   bool            // the history is known to have none, so Run need not read it
}

// currentHistory opens the stored history of the configuration file, and adds the file's current text as the
// newest version unless it already is. It returns the history and that text.
func (e *Editor) currentHistory() (h *history, text string, err error) {
	if h, err = openHistory(e.Folder); err != nil {
		return nil, "", err
	}
	text, err = e.update(h)
	return h, text, err
}

// update adds the running configuration and the file's current text to the history, if they are new. It returns the
// file's text.
func (e *Editor) update(h *history) (string, error) {
	text, err := e.fileText()
	if err != nil {
		return "", err
	}

	known := h.newest()
	if running := e.Loader.inForce(); h.find(running) == 0 {
		err = h.add(running, "found", control.Caller{}, e.variables(running))
	}
	if err == nil && h.find(text) != h.newest() {
		err = h.add(text, "found", control.Caller{}, e.variables(text))
	}
	if err == nil && h.newest() != known {
		err = h.save()
	}

	return text, err
}

func (e *Editor) fileText() (string, error) {
	if info, err := os.Stat(e.Loader.File); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file, so it has no versions", e.Loader.File)
	}
	return input.ReadFile(e.Loader.File, syntax.MaxText)
}

// variables returns the names of the variables that hold secrets in a configuration text. It follows includes without
// limits, so the text must come from root, or have passed the checks for other users (the function guard).
func (e *Editor) variables(text string) variables {
	r := &reading{text: text}
	_ = r.read(e.Loader.File, e.Loader.ID) // a broken text has secrets too
	return r.variables()
}

// masked returns the text of a version with placeholders in place of its secrets, and the secrets in order.
func (e *Editor) masked(h *history, version int) (string, []string, error) {
	text, v, err := h.read(version)
	if err != nil {
		return "", nil, err
	}

	hide := e.variables(text)
	maps.Copy(hide, v.Secret)
	text, secrets := hide.mask(text, version)

	return text, secrets, nil
}

// A ConfigText is a version of the configuration file.
type ConfigText struct {
	File    string `json:"file"`
	Version int    `json:"version"`
	Text    string `json:"text"` // with placeholders such as ***7.2*** for the secrets
}

// Text returns a version of the configuration file with its secrets masked. Version 0 means the file's current text.
func (e *Editor) Text(version int) (*ConfigText, error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, _, err := e.currentHistory()
	if err != nil {
		return nil, err
	}

	t := &ConfigText{File: e.Loader.File, Version: cmp.Or(version, h.newest())}
	t.Text, _, err = e.masked(h, t.Version)
	if !utf8.ValidString(t.Text) || strings.Contains(t.Text, "\x00") { // JSON would damage it, and UTF-16 would show its secrets
		return nil, fmt.Errorf("version %d is not in UTF-8: convert %s with iconv", t.Version, t.File)
	}

	return t, err
}

// A ConfigState says which version of the configuration is in the file, which one the director
// runs, and whether a change awaits confirmation.
type ConfigState struct {
	Version int    `json:"version"`  // in the file
	InForce int    `json:"in_force"` // an older one, if the file was edited and not reloaded
	Trial   *Trial `json:"unconfirmed,omitempty"`
	// Directors is the result on each director, in the answer to a change of a shared configuration.
	Directors []DirectorState `json:"directors,omitempty"`
}

func (e *Editor) state(h *history) *ConfigState {
	return &ConfigState{Version: h.newest(), InForce: h.find(e.Loader.inForce()), Trial: h.Trial}
}

// A ConfigHistory lists the last versions of the configuration file.
type ConfigHistory struct {
	File string `json:"file"`
	ConfigState
	Versions []Version `json:"versions"` // oldest first
}

// History lists the stored versions of the configuration file, oldest first.
func (e *Editor) History() (*ConfigHistory, error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, _, err := e.currentHistory()
	if err != nil {
		return nil, err
	}

	all := &ConfigHistory{File: e.Loader.File, ConfigState: *e.state(h)}
	for _, v := range h.Versions {
		all.Versions = append(all.Versions, v.Version)
	}

	return all, nil
}
