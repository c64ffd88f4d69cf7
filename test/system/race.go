package system

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
)

var race = flag.Bool("race-program", false, "build drover with the race detector, and fail if it reports a race")

// collectRaces has all drover processes write the race detector's reports into one folder. The function that it returns
// removes the folder, and returns the reports as an error.
func collectRaces() (check func() error, err error) {
	folder, err := os.MkdirTemp("", "drover-races-")
	if err != nil {
		return nil, err
	}

	check = func() error {
		files, err := filepath.Glob(filepath.Join(folder, "*"))
		for _, file := range files {
			report, errRead := os.ReadFile(file)
			err = errors.Join(err, errRead, fmt.Errorf("%s", report))
		}
		return errors.Join(err, os.RemoveAll(folder))
	}

	// The console runs as another user. By default the detector delays each exit by a second.
	return check, errors.Join(os.Chmod(folder, 0o777|os.ModeSticky), os.Setenv("GORACE", "atexit_sleep_ms=0 log_path="+folder+"/race"))
}
