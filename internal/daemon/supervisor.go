package daemon

import (
	"fmt"
	"net"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Supervisor reports the daemon's state to systemd, as sd_notify(3) describes: a datagram of
// VARIABLE=VALUE lines to the socket that NOTIFY_SOCKET names. The zero value sends nothing.
type Supervisor struct {
	socket string
	every  time.Duration // the interval between watchdog messages; 0 without a watchdog
	last   time.Time
}

// NewSupervisor reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID.
func NewSupervisor(getenv func(string) string) *Supervisor {
	s := &Supervisor{socket: getenv("NOTIFY_SOCKET")}
	microseconds, err := strconv.ParseInt(getenv("WATCHDOG_USEC"), 10, 64)
	pid := getenv("WATCHDOG_PID")
	if err == nil && (pid == "" || pid == strconv.Itoa(unix.Getpid())) {
		s.every = time.Duration(microseconds) * time.Microsecond / 3
	}

	return s
}

// Ready reports that the daemon has started, or has finished a reload.
func (s *Supervisor) Ready() { s.send("READY=1\nSTATUS=running") }

// Reloading reports the start of a reload. Ready reports its end.
func (s *Supervisor) Reloading() {
	var now unix.Timespec
	if unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) == nil {
		s.send(fmt.Sprintf("RELOADING=1\nMONOTONIC_USEC=%d", now.Nano()/1000))
	}
}

// HandOver reports that another process is the daemon's main process from here on.
func (s *Supervisor) HandOver(pid int) { s.send("MAINPID=" + strconv.Itoa(pid)) }

// Extend asks for at least d more to finish the start or the stop.
func (s *Supervisor) Extend(d time.Duration) {
	s.send(fmt.Sprint("EXTEND_TIMEOUT_USEC=", d.Microseconds()))
}

// Stopping reports that the daemon is about to stop.
func (s *Supervisor) Stopping() { s.send("STOPPING=1") }

// Beat feeds the watchdog, at most three times per watchdog timeout.
func (s *Supervisor) Beat() {
	if s.due() {
		s.last = time.Now()
		s.send("WATCHDOG=1")
	}
}

// tick returns a channel that receives when it is time to call Beat again.
func (s *Supervisor) tick() <-chan time.Time {
	shortWatchdog := s.every > 0 && s.every < sleep.Slow
	return sleep.Tick(sleep.SlowUnless(shortWatchdog, time.Second))
}

func (s *Supervisor) due() bool { return s.every > 0 && sleep.Elapsed(s.last, time.Now(), s.every) }

// send sends a notification. It ignores errors, because the daemon works without a supervisor.
func (s *Supervisor) send(text string) {
	if s.socket == "" {
		return
	}

	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: s.socket, Net: "unixgram"})
	if err != nil {
		return
	}
	defer c.Close()

	_, _ = c.Write([]byte(text))
}
