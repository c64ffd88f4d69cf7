//go:build bench

package kernel

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

const (
	liveFrames = 1 << 1 // BPF_F_TEST_XDP_LIVE_FRAMES (linux/bpf.h)
	batch      = 64     // BATCH of bpf/frames.bpf.c; a veth's ring holds 256
	settled    = 50 * time.Millisecond
)

// A wire makes frames in the clients' namespace and counts them in the servers'.
type wire struct {
	t       *testing.T
	objects framesObjects
}

func newWire(t *testing.T) *wire {
	t.Helper()

	w := &wire{t: t}
	softirqsFirst(t)
	addNamespace(t, clientsSide)
	addNamespace(t, serversSide)

	spec, err := loadFrames()
	must.NoError(t, err)
	must.NoError(t, spec.Variables[framesVarServersNet].Set(serversNet.Addr().As4()))
	must.NoError(t, spec.LoadAndAssign(&w.objects, nil))
	t.Cleanup(func() { must.NoError(t, w.objects.Close()) })

	return w
}

// count attaches the counter to the servers' end of a director's wire.
func (w *wire) count(device string) { w.attach(w.objects.CountFrame, serversSide, device) }

// attach attaches a program to a device, which then receives redirected frames, until the test ends.
func (w *wire) attach(program *ebpf.Program, namespace, device string) {
	w.t.Helper()

	inside(w.t, namespace, func() {
		l, err := link.AttachXDP(link.XDPOptions{
			Program: program, Interface: index(w.t, device), Flags: link.XDPDriverMode,
		})
		must.NoError(w.t, err)
		w.t.Cleanup(func() { must.NoError(w.t, l.Close()) })
	})
}

// A volley is frames that were sent, and what became of them.
type volley struct {
	made    int
	arrived int // in the form that was wanted
	took    time.Duration

	losses string // where the others ended
	offCPU int    // of those that arrived, how many did so on another CPU than the generator's
}

// each is the time of one frame, in microseconds.
func (v volley) each() float64 { return 1e6 * v.took.Seconds() / float64(v.arrived) }

// lost is the share that did not arrive.
func (v volley) lost() float64 { return 1 - float64(v.arrived)/float64(v.made) }

// send sends frames of the flows into a device of the clients' namespace and counts those that come to
// the servers in the form that is wanted.
func (w *wire) send(device string, f framesFlows, frames int, wanted framesArrival) volley {
	w.t.Helper()

	var v volley
	inside(w.t, clientsSide, func() {
		yieldingOnOneCPU(w.t)
		f.Ifindex = uint32(index(w.t, device))
		must.NoError(w.t, w.objects.Flows.Put(uint32(0), f))
		before, offCPUBefore := w.arrivals(wanted)
		_, err := w.objects.MakeFrame.Run(&ebpf.RunOptions{
			Data: make([]byte, 60+f.TagLength), Repeat: uint32(frames), Flags: liveFrames, BatchSize: batch,
		})
		must.NoError(w.t, err)
		must.NoError(w.t, w.objects.Flows.Lookup(uint32(0), &f)) // a run that a signal broke off was begun anew
		v.made = int(f.Made)
		timed := max(1, (v.made-1)/batch*batch) // all before the last batch
		v.took = time.Duration(int(f.Latest-f.Began) * v.made / timed)

		after, offCPU := w.arrivals(wanted)
		if after-before < v.made {
			time.Sleep(settled)
			after, offCPU = w.arrivals(wanted)
		}
		v.arrived = after - before
		v.offCPU = offCPU - offCPUBefore
	})

	return v
}

// arrivals returns the number of frames of one form so far, and how many of them the first CPU did not count.
func (w *wire) arrivals(form framesArrival) (n, offCPU int) {
	w.t.Helper()

	var perCPU []uint64
	must.NoError(w.t, w.objects.Arrivals.Lookup(form, &perCPU))

	for _, count := range perCPU {
		n += int(count)
	}

	return n, n - int(perCPU[0])
}

// inside runs fn on a thread in a network namespace. The thread ends with it.
func inside(t *testing.T, namespace string, fn func()) {
	t.Helper()

	done := make(chan struct{})
	go func() {
		defer close(done) // also after FailNow

		runtime.LockOSThread()
		ns, err := netns.GetFromName(namespace)
		must.NoError(t, err)
		defer ns.Close()

		must.NoError(t, netns.Set(ns))
		fn()
	}()

	<-done
	if t.Failed() {
		t.FailNow()
	}
}

// yieldingOnOneCPU keeps the thread on the first CPU, where the interrupts of all frames that it sends
// are served, and lets everything else there go first: no more frames are made until those that the
// kernel has left to ksoftirqd are served, else they would overflow the rings.
func yieldingOnOneCPU(t *testing.T) {
	t.Helper()
	pinToCPU(t, 0)
	schedule(t, 0, unix.SCHED_IDLE, 0)

	// Go's signal for preemption would end the run, and the library would start it again.
	var blocked unix.Sigset_t
	blocked.Val[0] = 1 << (unix.SIGURG - 1)
	must.NoError(t, unix.PthreadSigmask(unix.SIG_BLOCK, &blocked, nil))
}

func pinToCPU(t *testing.T, cpu int) {
	t.Helper()
	var set unix.CPUSet
	set.Set(cpu)
	must.NoError(t, unix.SchedSetaffinity(0, &set))
}

// softirqsFirst lets ksoftirqd of the first CPU finish before any other thread there goes on.
func softirqsFirst(t *testing.T) {
	t.Helper()

	names, err := filepath.Glob("/proc/[0-9]*/comm")
	must.NoError(t, err)

	for _, name := range names {
		if text, err := os.ReadFile(name); err == nil && string(text) == "ksoftirqd/0\n" {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			must.NoError(t, err)
			schedule(t, pid, unix.SCHED_FIFO, 1)
			t.Cleanup(func() { schedule(t, pid, unix.SCHED_NORMAL, 0) })
			return
		}
	}

	t.Fatal("there is no ksoftirqd/0")
}

func schedule(t *testing.T, pid int, policy, priority uint32) {
	t.Helper()
	must.NoError(t, unix.SchedSetAttr(pid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: policy, Priority: priority}, 0))
}

func index(t *testing.T, device string) int {
	t.Helper()
	found, err := net.InterfaceByName(device)
	must.NoError(t, err)
	return found.Index
}
