package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"strings"
)

// A File describes a file in the repository. Its size and hashes describe the compressed and encrypted bytes.
type File struct {
	Name   string `json:"name"` // from the top of the repository
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Block  int64  `json:"block"` // bytes between two marks
	Marks  string `json:"marks"` // for each whole block, the first 8 hex digits of the SHA-256 of everything up to its end
}

// A DamageError says that a stored file is not what was written.
type DamageError struct{ Name, Problem string }

func (e *DamageError) Error() string { return e.Name + " is damaged: " + e.Problem }

// CheckSize returns a *DamageError unless the file has this size.
func (f File) CheckSize(size int64) error {
	if size != f.Size {
		return &DamageError{f.Name, fmt.Sprintf("it has %d bytes instead of %d", size, f.Size)}
	}
	return nil
}

func (f File) compare(got File) error {
	if err := f.CheckSize(got.Size); err != nil || got.SHA256 == f.SHA256 {
		return err
	}

	same := 0
	for same < min(len(f.Marks), len(got.Marks)) && f.Marks[same] == got.Marks[same] {
		same++
	}

	from := int64(same/markDigits) * f.Block
	return &DamageError{f.Name, fmt.Sprintf("the first change is in bytes %d to %d", from, min(from+f.Block, f.Size)-1)}
}

const (
	firstBlock = 4096
	maxMarks   = 256
	markDigits = 8
)

// A hasher computes a stream's SHA-256, and records the hash so far (a mark) at the end of each
// block. When it has too many marks it drops every other one, so one pass over a stream of any
// length gives a short list.
type hasher struct {
	sum         hash.Hash
	size, block int64
	marks       []string
}

func newHasher() *hasher { return &hasher{sum: sha256.New(), block: firstBlock} }

func (h *hasher) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		n := min(int64(len(rest)), h.block-h.size%h.block)
		h.sum.Write(rest[:n])
		h.size += n
		rest = rest[n:]

		if h.size%h.block == 0 {
			h.mark()
		}
	}

	return len(p), nil
}

func (h *hasher) mark() {
	h.marks = append(h.marks, h.text()[:markDigits])
	if len(h.marks) < maxMarks {
		return
	}

	for i := range maxMarks / 2 {
		h.marks[i] = h.marks[2*i+1]
	}

	h.marks = h.marks[:maxMarks/2]
	h.block = 2 * h.block
}

func (h *hasher) text() string { return hex.EncodeToString(h.sum.Sum(nil)) }

func (h *hasher) file(name string) File {
	return File{Name: name, Size: h.size, SHA256: h.text(), Block: h.block, Marks: strings.Join(h.marks, "")}
}
