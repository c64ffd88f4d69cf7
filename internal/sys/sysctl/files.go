package sysctl

import (
	"os"
	"path/filepath"
)

// Files keeps some settings open for a poll, which then needs one system call for each instead of eight.
type Files struct{ open []*os.File }

// Open opens settings of the calling thread's network namespace. If one can't be opened, AllAre returns false.
func Open(names []string) *Files {
	f := &Files{}
	for _, name := range names {
		file, _ := os.Open(filepath.Join(root, name)) // reading nil fails
		f.open = append(f.open, file)
	}
	return f
}

// AllAre reports whether each setting has this short value. It also returns false if f is nil or
// closed, or a setting was removed since Open. Use Get to learn more.
func (f *Files) AllAre(value string) bool {
	if f == nil {
		return false
	}

	text := make([]byte, len(value)+1)
	for _, file := range f.open {
		if _, err := file.ReadAt(text, 0); err != nil || string(text) != value+"\n" {
			return false
		}
	}

	return true
}

// Close closes the files. AllAre may run meanwhile.
func (f *Files) Close() {
	for _, file := range f.open {
		file.Close()
	}
}
