//go:build bench

package http

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

const wrkConnections = 32

// keepAlive asks over connections that stay open.
func keepAlive(ctx context.Context, r *row, seconds int) (speed float64, failed int, err error) {
	return wrk(ctx, r, seconds)
}

// connectionEach opens a connection for each request.
func connectionEach(ctx context.Context, r *row, seconds int) (speed float64, failed int, err error) {
	return wrk(ctx, r, seconds, "-H", "Connection: close")
}

// wrk asks from the client for so many seconds: requests per second, and those that failed.
func wrk(ctx context.Context, r *row, seconds int, flags ...string) (speed float64, failed int, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(seconds)*time.Second+20*time.Second)
	defer cancel()

	args := []string{"wrk", "-t", "1", "-c", strconv.Itoa(wrkConnections), "-d", strconv.Itoa(seconds) + "s"}
	url := fmt.Sprintf("http://%v/", r.asked)
	output, err := r.cluster.Exec(ctx, lab.Client, append(append(args, flags...), url)...)
	if err != nil {
		return 0, 0, err
	}

	speed, failed, err = ReadWrk(string(output))
	if err == nil && speed == 0 {
		err = fmt.Errorf("no answers from %s:\n%s", url, output)
	}

	return speed, failed, err
}
