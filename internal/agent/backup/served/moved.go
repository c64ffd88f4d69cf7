package served

import (
	"fmt"
	"io"
	"os"
)

// whileInPlace is a connection that fails once the folder is no longer at its path. An agent's session lasts for months.
// It would go on using a folder that was moved or replaced, which no restore can reach.
type whileInPlace struct {
	io.ReadWriteCloser
	folder *Folder
}

// Read checks after it has read, because it may wait long for a request.
func (c whileInPlace) Read(p []byte) (int, error) {
	n, err := c.ReadWriteCloser.Read(p)
	if err != nil {
		return n, err
	}

	if err := c.folder.checkPlace(); err != nil {
		return 0, err
	}

	return n, nil
}

// checkPlace fails unless the folder's path still leads to the open folder.
func (f *Folder) checkPlace() error {
	open, err := f.top.Stat()
	if err != nil {
		return err
	}

	named, err := os.Stat(f.root.Name())
	if err != nil {
		return err
	}

	if !os.SameFile(open, named) {
		return fmt.Errorf("another folder has replaced %s", f.root.Name())
	}

	return nil
}
