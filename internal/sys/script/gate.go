package script

import "runtime"

// A gate limits how many programs are being started at once.
//
// Go starts a program with vfork(2), and the thread keeps its share of GOMAXPROCS until the child has called execve(2).
// On a busy machine that takes long. Without a limit, hundreds of due checks then fill the scheduler's queue, and every
// other goroutine waits for all of them whenever it has blocked. Goroutines that wait at a gate are in no such queue.
type gate chan struct{}

// starting leaves half of the CPUs to the rest of the daemon.
var starting = make(gate, max(1, runtime.GOMAXPROCS(0)/2))

// pass waits for its turn, and then calls start.
func (g gate) pass(start func() error) error {
	g <- struct{}{}
	defer func() { <-g }()

	return start()
}
