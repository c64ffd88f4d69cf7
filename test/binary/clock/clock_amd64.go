package clock

import (
	"os"
	"syscall"
)

// intercept makes the runtime add an int64 of seconds to the wall clock.
func intercept(seconds *byte)

func init() {
	f, err := os.Open(os.Getenv(Variable))
	if err != nil {
		return
	}
	defer f.Close()

	seconds, err := syscall.Mmap(int(f.Fd()), 0, 8, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		panic(err)
	}

	intercept(&seconds[0])
}
