package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon"
)

// failureGrace is how long mail or a web hook may fail before the status shows it. A retry usually
// ends a shorter failure.
const failureGrace = time.Minute

// failures holds why receivers don't get their events, by the receiver's name. The zero value is ready to use.
type failures struct {
	mu  sync.Mutex // protects all
	all map[string]daemon.Failure
}

// record notes a receiver's failure, or its recovery if err is nil. A failure keeps the time of its first error.
func (f *failures) record(receiver string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.all, receiver)
		return
	}

	if f.all == nil {
		f.all = map[string]daemon.Failure{}
	}

	f.all[receiver] = daemon.Failure{
		Reason: receiver + ": " + err.Error(),
		Since:  cmp.Or(f.all[receiver].Since, time.Now()),
	}
}

func (f *failures) clear() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.all)
}

// lasting returns the failures that are at least as old as age.
func (f *failures) lasting(age time.Duration) []daemon.Failure {
	f.mu.Lock()
	defer f.mu.Unlock()

	return slices.DeleteFunc(slices.Collect(maps.Values(f.all)), func(one daemon.Failure) bool {
		return time.Since(one.Since) < age
	})
}

// failure returns the oldest failure, with a count of the others, or nil. A script that can't be
// started and a FIFO that can't be used count at once, and mail and web hooks after failureGrace.
func (n *Notifier) failure() *daemon.Failure {
	all := slices.Concat(n.scriptFailures.lasting(0), n.pipeFailures.lasting(0), n.sendFailures.lasting(failureGrace))
	if len(all) == 0 {
		return nil
	}

	oldest := slices.MinFunc(all, func(a, b daemon.Failure) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Reason, b.Reason))
	})
	if len(all) > 1 {
		oldest.Reason += fmt.Sprintf(" (and %d more)", len(all)-1)
	}

	return &oldest
}
