package convert

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

var itself = flag.Bool("itself", false, "compare each peer with itself in the trials, to test them")

// A timeout in a trial's file is either brief or at least a minute. Whoever stalls does so for four times brief.
const brief = 500 * time.Millisecond

// A trial is a play of a client and three servers. It runs through a peer, and through the import of the peer's file.
type trial struct {
	program, text string
	play          play
}

// A play is a value that says what the client and the servers do.
type play interface{ run(*scene) report }

// A report has what the client and the servers have seen, by aspect.
type report map[string]string

// A scene is one side of a trial. It has a loopback address of its own, which stands for the file's 127.0.0.1.
type scene struct {
	t     *testing.T
	host  string
	pause time.Duration // of a client or server that stalls
	begin func()        // starts the proxy
	servers
}

var hosts atomic.Uint32

func newHost() string {
	n := hosts.Add(1)
	return fmt.Sprintf("127.%d.%d.%d", 1+n>>16, byte(n>>8), byte(n))
}

// runTrials runs many trials at once, because they mostly wait.
func runTrials(t *testing.T, trials map[string]trial) {
	for _, name := range []string{"tcp_rmem", "tcp_wmem"} { // in our namespace, so that the kernel can't hold a large body
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/"+name, []byte("4096 131072 262144"), 0))
	}

	var all sync.WaitGroup
	running := make(chan struct{}, 32)
	for _, name := range slices.Sorted(maps.Keys(trials)) {
		running <- struct{}{}
		all.Go(func() {
			defer func() { <-running }()
			t.Run(name, trials[name].judge)
		})
	}

	all.Wait()
}

// judge fails if a difference is not a known one. A busy machine can cause one, so it must stay
// when all times are longer.
func (tr trial) judge(t *testing.T) {
	var diff string
	for _, scale := range []time.Duration{1, 2, 4} {
		var peer, drover report
		var peerRan bool
		var side sync.WaitGroup
		side.Go(func() { peerRan = t.Run("peer", func(t *testing.T) { peer = tr.through(t, startPeer, scale) }) })

		droverRan := t.Run("import", func(t *testing.T) { drover = tr.through(t, startImport, scale) })
		side.Wait()
		if !peerRan || !droverRan {
			return
		}

		diff = tr.differences(t, peer, drover)
		if diff == "" {
			return
		}
	}

	imported, _, _ := printed(peerFile{program: tr.program, text: tr.text}.read())
	t.Errorf("%T%+[1]v\n%s\n%s\n%s", tr.play, diff, tr.text, imported)
}

func (tr trial) through(t *testing.T, start func(*testing.T, peerFile), scale time.Duration) report {
	s := &scene{t: t, host: newHost(), pause: 4 * brief * scale}
	text := strings.NewReplacer("127.0.0.1:", s.host+":", brief.String(), fmt.Sprint((brief*scale).Milliseconds(), "ms")).Replace(tr.text)
	s.begin = func() { start(t, peerFile{program: tr.program, text: text, folder: t.TempDir()}) }
	return tr.play.run(s)
}

func startPeer(t *testing.T, f peerFile) {
	if _, err := f.start(t); err != nil {
		t.Fatalf("%v\n%s", err, f.text)
	}
}

// startImport runs the whole proxy on the import of a file, until the test ends.
func startImport(t *testing.T, f peerFile) {
	if *itself {
		startPeer(t, f)
		return
	}

	c := checked(t, importWhole(t, f))
	p, err := proxy.Start(proxy.Options{
		Name: "import", Socket: filepath.Join(f.folder, "s"), State: f.folder, Log: slog.New(slog.DiscardHandler),
		Load: func() (*model.Config, error) { return c, nil },
	})
	must.NoError(t, err)

	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { p.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
}

func importWhole(t *testing.T, f peerFile) string {
	result, err := f.read()
	must.NoError(t, err)

	for _, l := range result.Lines {
		if l.Outcome == convert.Refused {
			t.Fatalf("%+v\n%s", *l, f.text)
		}
	}

	text, err := result.Text()
	must.NoError(t, err)
	return text
}

// differences lists the reports' aspects, if one differs that no known difference covers.
func (tr trial) differences(t *testing.T, peer, drover report) (text string) {
	all := maps.Clone(peer)
	unknown := false
	maps.Copy(all, drover)

	for _, aspect := range slices.Sorted(maps.Keys(all)) {
		if peer[aspect] == drover[aspect] {
			if len(all) < 10 {
				text += fmt.Sprintf("  %s: %s\n", aspect, peer[aspect])
			}
		} else if name := excuse(tr, aspect, peer, drover); name != "" {
			t.Log("known difference:", name)
		} else {
			text = text + fmt.Sprintf("! %s: %s has %q, Drover %q\n", aspect, tr.program, peer[aspect], drover[aspect])
			unknown = true
		}
	}

	if !unknown {
		return ""
	}

	return text
}
