package voter

import (
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// MeasureSync returns the 99th percentile of the time that the folder's disk takes to make a small write durable. It
// makes 200 writes as etcd makes to its log, or as many as fit into a second. Under 10 ms is good for a voter; over
// 100 ms, it loses elections.
func MeasureSync(folder string) (time.Duration, error) {
	f, err := os.CreateTemp(folder, "sync")
	if err != nil {
		return 0, err
	}
	defer f.Close()

	if err := os.Remove(f.Name()); err != nil {
		return 0, err
	}

	entry := make([]byte, 2048)
	var times []time.Duration
	for start := time.Now(); len(times) < 200 && (len(times) < 3 || time.Since(start) < time.Second); {
		before := time.Now()
		if _, err := f.Write(entry); err != nil {
			return 0, err
		}

		if err := unix.Fdatasync(int(f.Fd())); err != nil {
			return 0, os.NewSyscallError("fdatasync", err)
		}

		times = append(times, time.Since(before))
	}

	slices.Sort(times)
	return times[(len(times)-1)*99/100], nil
}
