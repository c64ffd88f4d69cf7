package checker

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/sys/trackfile"
)

// fileProber runs FILE_CHECK. The number in the file, times the check's weight, is added to the server's weight. With
// weight 0, the server is up while the number is 0. A missing file counts as 0.
type fileProber struct {
	check *Check
	doubt string // of the last probe
}

func (a *fileProber) note() string { return a.doubt }

func (a *fileProber) probe(context.Context) (weight int, sets bool, err error) {
	f := a.check.File
	value, err := trackfile.Read(f.Path)
	a.doubt = value.Doubt
	if err != nil {
		return 0, false, err
	}

	weight, err = f.weigh(value.Number)
	return weight, false, err
}

func (f *File) weigh(number int) (int, error) {
	if f.Weight == 0 && (number != 0) != f.Reverse {
		return 0, fmt.Errorf("%s: the number is %d", f.Path, number)
	}
	return number * f.Weight, nil
}

// FileState returns the state of a FILE_CHECK after a first probe, which it makes at once.
func FileState(c *Check, now time.Time) State {
	weight, _, err := (&fileProber{check: c}).probe(context.Background())
	return firstState(c, now, weight, err)
}

// NumberState returns the state that a FILE_CHECK has after a first probe, if its file has the given number.
func NumberState(c *Check, number int) State {
	weight, err := c.File.weigh(number)
	return firstState(c, time.Time{}, weight, err)
}

func firstState(c *Check, now time.Time, weight int, err error) State {
	r := Result{At: now, OK: err == nil, Weight: weight}
	if err != nil {
		r.Reason = err.Error()
	}
	state, _, _ := step(State{Up: true}, r, &c.Timing)
	return state
}
