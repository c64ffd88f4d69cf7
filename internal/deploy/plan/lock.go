package plan

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// heartbeat is how often the holder of a lock shows that it is alive. The machine frees the lock after a silent minute.
const heartbeat = 10 * time.Second

// lockScript holds the lock until its standard input ends. A task of a killed run may still be
// working: it waits for that.
//
// Any user that can read a file can lock it. A site's PHP could then keep deploy out, and make the directors take
// faults for planned work. So only root may open the files, also if an older version has created them.
const lockScript = `umask 077
exec 8>"$locks/drover-deploy.lock"
chmod 600 "$locks"/drover-deploy.*
flock -w 2 8 || { echo "another drover deploy apply is working on this machine: wait for it" >&2; exit 1; }
flock -n "$locks/drover-deploy.task" true || printf w
flock -w 900 "$locks/drover-deploy.task" true || { echo "a task of an earlier run is still working after 15 minutes" >&2; exit 1; }
printf l
while [ -n "$(timeout 60 head -c 1)" ]; do :; done`

// Lock keeps other runs off a machine until unlock is called, or this process ends. It calls waiting if a task of an
// earlier run has to end first.
func Lock(ctx context.Context, sh Shell, locks string, waiting func()) (unlock func(), err error) {
	r, w := io.Pipe()
	answers, answer := io.Pipe()
	ended := make(chan error, 1)
	stop := sync.OnceFunc(func() { w.Close() })

	go func() {
		// The script's last byte tells us to end its input, which Run waits for.
		ended <- sh.Run(ctx, "trap 'printf e' EXIT\nlocks="+shell.Quote(locks)+"\n"+lockScript, r, answer)
		answer.Close()
		r.Close()
	}()

	go func() {
		for ticks := time.Tick(heartbeat); ; <-ticks {
			if _, err := w.Write([]byte{'.'}); err != nil {
				return
			}
		}
	}()

	finish := func() error {
		stop()
		_, _ = io.Copy(io.Discard, answers)
		return <-ended
	}

	for {
		var b [1]byte
		_, err := io.ReadFull(answers, b[:])
		switch {
		case err == nil && b[0] == 'w':
			waiting()
		case err == nil && b[0] == 'l':
			return func() { _ = finish() }, nil
		default:
			if err := finish(); err != nil {
				return nil, err
			}
			return nil, errors.New("the lock has ended at once")
		}
	}
}
