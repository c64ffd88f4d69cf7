//go:build bench

package http

import (
	"encoding/json"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	engine "github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// loadLab returns a lab, and a function that runs a command in it.
func loadLab(t *testing.T, name string) (*lab.Lab, func(node, line string) string) {
	l, err := lab.Up(t.Context(), lab.Config{Name: fmt.Sprintf("b%d-%s", os.Getpid(), name), Mode: lab.DR, Family: lab.V4, Program: os.Getenv("DROVER")})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, l.Down()) })

	return l, func(node, line string) string {
		output, err := l.Exec(t.Context(), node, "sh", "-c", line)
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, output)
		}
		return string(output)
	}
}

// TestLoadAgreesWithWrk lets wrk measure a server with known delays, and then runs drover load at
// the rate that wrk reached.
func TestLoadAgreesWithWrk(t *testing.T) {
	l, run := loadLab(t, "wrk")
	var listener net.Listener
	must.NoError(t, l.Do(lab.Servers[0], func() (err error) {
		listener, err = net.Listen("tcp4", ":8090")
		return err
	}))

	var n atomic.Int64
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		time.Sleep(time.Duration(20+n.Add(1)*13%21) * time.Millisecond) // wrk adds samples for delays of twice the mean
	})}
	go func() { _ = server.Serve(listener) }()
	defer server.Close()

	vip := l.Topology.VIP(lab.V4)
	run(lab.Director, fmt.Sprintf("ipvsadm -A -t %v:8090 && ipvsadm -a -t %[1]v:8090 -r %v -g", vip, serverOf(l)))

	output := run(lab.Client, fmt.Sprintf("wrk -t 1 -c 16 -d 10s --latency http://%v:8090/", vip))
	speed, _, err := ReadWrk(output)
	must.NoError(t, err)

	var r engine.Result
	must.NoError(t, json.Unmarshal([]byte(run(lab.Client, fmt.Sprintf("drover load http://%v:8090/ -R %.0f -d 10 --keep-alive --json", vip, speed))), &r))

	table := &rounds.Table{Title: "a server that takes 20 to 40 ms", Columns: []string{"figure", "wrk", "drover load"}}
	compare := func(name string, theirs, ours float64) {
		table.Row(nil, name, fmt.Sprintf("%.1f", theirs), fmt.Sprintf("%.1f", ours))
		if math.Abs(ours/theirs-1) > 0.1 {
			t.Errorf("%s differs by more than 10 %%", name)
		}
	}

	compare("requests/s", speed, r.Throughput)

	for i, ours := range []time.Duration{r.Latency.P50, r.Latency.P75, r.Latency.P90, r.Latency.P99} {
		percent := []string{"50", "75", "90", "99"}[i]
		found := regexp.MustCompile(`\s` + percent + `%\s+([0-9.]+)ms`).FindStringSubmatch(output)
		if found == nil {
			t.Fatalf("wrk shows no p%s in ms:\n%s", percent, output)
		}

		theirs, err := strconv.ParseFloat(found[1], 64)
		must.NoError(t, err)
		compare("p"+percent+", ms", theirs, ours.Seconds()*1000)
	}

	must.NoError(t, table.Print(os.Stdout))
}
