// Package clock shifts the wall clock of a program that imports it, and leaves the host's clock
// alone. Linux has no namespace for that clock, and libfaketime can't enter a static program. So
// this package replaces the runtime's pointer to the vDSO's clock_gettime. It works on amd64 only.
package clock

import (
	"encoding/binary"
	"errors"
	"os"
	"time"
)

// Variable is the environment variable that names a program's file for Shift. Without the file, the clock is right.
const Variable = "TEST_CLOCK_FILE"

// Shift sets how far ahead the clocks of the file's programs are. It also affects those that are running.
func Shift(file string, ahead time.Duration) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE, 0o644) // they have mapped it, so it must not shrink
	if err != nil {
		return err
	}
	return errors.Join(binary.Write(f, binary.NativeEndian, int64(ahead/time.Second)), f.Close())
}
