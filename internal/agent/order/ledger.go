package order

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	ledgerVersion = 1
	// mostKept is how many past orders the ledger keeps. The agent recognises a repeat of any of them.
	mostKept = 200
	// mostNotes and longestText limit the notes and texts of a record. With wire.MaxRecords, they keep a report within
	// wire.MaxReportSize.
	mostNotes   = 8
	longestText = 1000 // bytes
)

// A ledger is the content of orders.json: the latest switchovers and restores that an agent has accepted, with their
// outcomes.
type ledger struct {
	Version int           `json:"version"`
	Records []wire.Record `json:"records"` // newest first
}

func readLedger(path string) ([]wire.Record, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	var l ledger
	err = json.Unmarshal(text, &l)

	if l.Version > ledgerVersion {
		return nil, fmt.Errorf("%s is from a newer Drover: upgrade again, or move the file away", path)
	}

	for i := 0; err == nil && i < len(l.Records); i++ {
		err = l.Records[i].Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged (%w): move the file away", path, err)
	}

	return l.Records, nil
}

func writeLedger(path string, records []wire.Record) error {
	text, err := json.Marshal(ledger{ledgerVersion, records})
	if err != nil {
		return err
	}
	return atomicfile.Write(path, text, 0o600)
}

func short(text string) string {
	if len(text) <= longestText {
		return text
	}
	return strings.ToValidUTF8(text[:longestText], "") + "..."
}

func shortList(texts []string) (list []string) {
	for i, text := range texts {
		if i == mostNotes {
			return append(list, fmt.Sprintf("and %d more", len(texts)-i))
		}
		list = append(list, short(text))
	}

	return list
}
