// Suite runs the tests for make test, .ci/run and make soak. slices.go lists what they run.
//
//	suite test            the everyday tests
//	suite ci              what must pass, and then other slices while time is left
//	suite slow [NAME...]  the slices that CI chooses from, with its seed
//	suite soak [NAME...]  all slices but the everyday ones, with a fresh seed
//	suite list [NAME...]  their measured times, timeouts and commands
//	suite record          write the times of the slices that have passed here into times.txt
//
// A NAME is a slice, such as lamp-wordpress, or a group, such as lamp.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// fixedSeed makes a result depend on the code alone.
const fixedSeed = 748415967

const (
	resultsFolder = "bin/results" // has a folder for each mode
	timesFile     = "test/suite/times.txt"
)

var (
	seed   = flag.Uint64("seed", 0, "the seed of all slices")
	resume = flag.Bool("resume", false, "keep the results of slices that passed, and run the others")
	spent  = flag.Duration("spent", 0, "how much of CI's time has gone before this program")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)

	err := dispatch(ctx, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "suite:", err)
		os.Exit(1)
	}
}

func dispatch(ctx context.Context, args []string) error {
	errUsage := errors.New("expected test, ci, slow, soak, list or record")
	if len(args) == 0 {
		return errUsage
	}

	mode := args[0]
	names := args[1:]

	tests, err := findTests(".")
	if err != nil {
		return err
	}

	measured, err := readTimes(timesFile)
	if err != nil {
		return err
	}

	r := &runner{
		out:    os.Stdout,
		folder: filepath.Join(resultsFolder, mode),
		tests:  tests,
		times:  measured,
		seed:   cmp.Or(*seed, fixedSeed),
		commit: describeHead(),
	}

	var chosen []slice
	switch mode {
	case "test":
		r.allowSkips = os.Getenv("CI") == "" // a user's kernel may lack a feature
		chosen, err = choose(plan, names, everyday)
	case "slow":
		chosen, err = choose(plan, names, required, rotating)
	case "soak":
		r.seed = cmp.Or(*seed, 1+rand.Uint64N(1e9))
		chosen, err = choose(plan, names, required, rotating, soakOnly)
	case "list":
		chosen, err = choose(plan, names, required, rotating, soakOnly)
		if err == nil {
			list(r.out, chosen, measured, len(names) > 0)
		}
		return err
	case "record":
		return record(timesFile, resultsFolder, plan)
	case "ci":
		return r.ci(ctx, time.Now().Add(-*spent))
	default:
		return errUsage
	}

	if err != nil {
		return err
	}

	results, err := r.runAll(ctx, chosen, *resume)
	return errors.Join(err, r.report(results))
}
