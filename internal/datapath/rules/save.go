package rules

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

const savedHeading = `# Configuration for "drover restore": one drover command a line. A line may only
# name services and servers that lines before it add. Empty lines and lines that
# begin with # are skipped.
`

// The first and last line of "drover save". A text that has the first without the last is cut off. Older versions take
// both for comments.
const (
	savedStart = `# drover save: this text is complete only if it has the line "` + savedEnd + `".`
	savedEnd   = "# The end"
)

// SavedText is the whole configuration of the data path, as "drover save" prints it.
type SavedText struct {
	Text string `json:"text" jsonschema:"example=ipvsadm -A -t 192.0.2.101:80 -s rr"`
	Name string `json:"name,omitempty"` // what error messages call the text
}

// Save returns the data path's whole configuration, as "drover save" prints it. If none is loaded,
// it returns the defaults.
func Save() (SavedText, error) {
	var text strings.Builder

	// Take the lock, so that all sections show the same state.
	err := active.With(true, func(t active.Table) error { return saveMarked(&text, t) })
	if errors.Is(err, datapath.ErrNotLoaded) {
		err = saveMarked(&text, datapath.EmptyTable{})
	}

	return SavedText{Text: text.String()}, err
}

// saveMarked is save between the lines savedStart and savedEnd.
func saveMarked(text *strings.Builder, t savedTable) error {
	text.WriteString(savedStart + "\n")
	if err := save(text, t); err != nil {
		return err
	}
	text.WriteString("\n" + savedEnd + "\n")
	return nil
}

// save writes the configuration, one titled section after the other.
func save(w io.Writer, t savedTable) error {
	if _, err := io.WriteString(w, savedHeading); err != nil {
		return err
	}

	for _, kind := range savedSections {
		lines, err := kind.lines(t)
		if err != nil {
			return err
		}
		if len(lines) == 0 {
			continue
		}

		if _, err := fmt.Fprintf(w, "\n# %s\n", kind.title()); err != nil {
			return err
		}

		for _, line := range lines {
			if _, err := fmt.Fprintln(w, kind.command(), line); err != nil {
				return err
			}
		}
	}

	return nil
}
