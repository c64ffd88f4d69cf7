package configfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	historyFormat = 1
	maxVersions   = 50
)

// A Version is one text that the configuration file has had.
type Version struct {
	Number int       `json:"version"`
	Time   time.Time `json:"time"`
	How    string    `json:"how"` // applied, rolled back, or found in the file
	By     string    `json:"by,omitempty"`
	From   string    `json:"from,omitempty"`
	Reason string    `json:"reason,omitempty"`
	// Director is the director on which a shared change was made.
	Director string `json:"director,omitempty"`
}

// A Trial is a version that is rolled back unless somebody confirms it.
type Trial struct {
	Version int       `json:"version"`
	Back    int       `json:"back_to"` // the version that was in force before
	Until   time.Time `json:"until"`
}

// A history lists the recent versions of the configuration file. It is stored in a folder, beside
// one plain file for the text of each version.
type history struct {
	Format   int      `json:"format"`
	Versions []stored `json:"versions"` // oldest first
	Trial    *Trial   `json:"trial,omitempty"`
	folder   string
}

type stored struct {
	Version
	Secret variables `json:"secret_variables,omitempty"` // stored because included files determine them, and may change later
}

func openHistory(folder string) (*history, error) {
	h := &history{Format: historyFormat, folder: folder}
	text, err := os.ReadFile(h.index())
	if errors.Is(err, fs.ErrNotExist) {
		return h, nil
	}
	if err == nil {
		err = json.Unmarshal(text, h)
	}
	if h.Format > historyFormat {
		err = errors.New("it is from a newer Drover")
	}
	if err != nil {
		return nil, fmt.Errorf("can't read %s: %w; move it away to start a new history", h.index(), err)
	}

	return h, nil
}

func (h *history) index() string { return filepath.Join(h.folder, "history.json") }

func (h *history) path(version int) string {
	return filepath.Join(h.folder, strconv.Itoa(version)+".conf")
}

// newest returns the number of the latest version, or 0 if the history is empty.
func (h *history) newest() int {
	if len(h.Versions) == 0 {
		return 0
	}
	return h.Versions[len(h.Versions)-1].Number
}

func (h *history) read(version int) (string, stored, error) {
	i := slices.IndexFunc(h.Versions, func(v stored) bool { return v.Number == version })
	if i < 0 {
		return "", stored{}, control.NotFound("version", `there is no version %d: "drover config history" lists them`, version)
	}
	text, err := os.ReadFile(h.path(version))
	return string(text), h.Versions[i], err
}

// find returns the number of the newest version whose content equals text, or 0.
func (h *history) find(text string) int {
	for _, v := range slices.Backward(h.Versions) {
		if content, _, err := h.read(v.Number); err == nil && content == text {
			return v.Number
		}
	}
	return 0
}

// add writes text to the history's folder as the next version of the configuration file. The
// version is not permanent until the caller writes the list of versions to disk.
func (h *history) add(text, how string, by control.Caller, secret variables) error {
	v := Version{Number: h.newest() + 1, Time: time.Now(), How: how, By: by.Name, From: by.From, Reason: by.Reason}
	if err := os.MkdirAll(h.folder, 0o700); err != nil {
		return err
	}
	h.Versions = append(h.Versions, stored{v, secret})
	return atomicfile.Update(h.path(v.Number), []byte(text))
}

func (h *history) writeIndex() error {
	text, err := json.MarshalIndent(h, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Update(h.index(), append(text, '\n'))
}

// save writes the list of configuration versions to disk, and deletes all but the newest
// maxVersions. While a change is unconfirmed it deletes none, because the rollback may need them.
func (h *history) save() error {
	var dropped []stored
	if n := len(h.Versions) - maxVersions; n > 0 && h.Trial == nil {
		dropped = h.Versions[:n]
		h.Versions = h.Versions[n:]
	}

	if err := h.writeIndex(); err != nil {
		return err
	}

	for _, v := range dropped {
		_ = os.Remove(h.path(v.Number)) // a file that stays does no harm
	}

	return nil
}
