package monitor

import (
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	pastVersion = 1
	// largestPast limits what load unpacks. A full history has about 100 MB.
	largestPast = 128 << 20
)

// A pastFile is the content of a file in the folder of KeepIn, as JSON in gzip.
type pastFile[T any] struct {
	Version int `json:"version"`
	Data    T   `json:"data"`
}

func store[T any](path string, data T) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}

	return atomicfile.Fill(path, 0o600, func(w io.Writer) error {
		packed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		return errors.Join(json.NewEncoder(packed).Encode(pastFile[T]{pastVersion, data}), packed.Close())
	})
}

// load returns what store has written, or the zero value if there is no file or an error.
func load[T any](path string) (none T, err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	} else if err != nil {
		return none, err
	}
	defer f.Close()

	var content pastFile[T]
	plain, err := gzip.NewReader(f)
	if err == nil {
		err = json.NewDecoder(io.LimitReader(plain, largestPast)).Decode(&content)
	}
	if err == nil && content.Version != pastVersion {
		err = fmt.Errorf("version %d: expected %d", content.Version, pastVersion)
	}
	if err != nil {
		return none, fmt.Errorf("read %s: %w", path, err)
	}

	return content.Data, nil
}

// A storedHistory is the last hour on disk.
type storedHistory struct {
	Began  time.Time      `json:"began"` // the time of step 0
	Last   int            `json:"last"`  // the number of the last step
	Series []storedSeries `json:"series"`
}

type storedSeries struct {
	Subject
	Seen int `json:"seen"` // the last step in which the subject existed
	// Slots has the filled slots of the ring: each is its index and five values, all of 16 bits and little-endian.
	Slots []byte `json:"slots"`
}

const slotSize = 2 * (1 + len(point{}))

func (h *history) stored() storedHistory {
	h.mu.Lock()
	defer h.mu.Unlock()

	out := storedHistory{Began: h.at.Add(-h.at.Sub(h.began)), Last: h.last} // by the wall clock as it was set at the last step
	for subject, r := range h.rings {
		var slots []byte
		for i := range steps {
			if !r.filled[i] {
				continue
			}

			slots = binary.LittleEndian.AppendUint16(slots, uint16(i))
			for _, value := range r.points[i] {
				slots = binary.LittleEndian.AppendUint16(slots, uint16(value))
			}
		}

		out.Series = append(out.Series, storedSeries{subject, r.seen, slots})
	}

	return out
}

// restore fills an empty history, and leaves a gap for the time in which the director did not run. It ignores a history
// that has ended over an hour ago, or in the future.
func (h *history) restore(s storedHistory, now time.Time) {
	age := now.Sub(s.Began)
	gap := age - time.Duration(s.Last)*step
	if s.Last < 0 || gap < -time.Second || gap >= steps*step {
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.began = now.Add(-age)
	h.at = now.Add(-gap)
	h.last = s.Last

	for _, series := range s.Series[:min(len(s.Series), mostRings)] {
		r := &ring{seen: min(max(series.Seen, 0), s.Last)}
		for slots := series.Slots; len(slots) >= slotSize; slots = slots[slotSize:] {
			i := binary.LittleEndian.Uint16(slots) % steps
			r.filled[i] = true
			for k := range r.points[i] {
				r.points[i][k] = small(binary.LittleEndian.Uint16(slots[2+2*k:]))
			}
		}

		h.rings[series.Subject] = r
	}
}
