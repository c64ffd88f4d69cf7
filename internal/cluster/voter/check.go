package voter

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

const (
	// checkerName is the name under which the program runs itself to check a database.
	checkerName = "drover-check-etcd"
	// The checker's exit statuses. Go's runtime exits with 2 after a panic or a fault.
	exitUnreadable, exitDamaged = 1, 2

	checkTimeout = time.Minute
	// checkerStack ends the recursion through pages that refer to each other.
	checkerStack = 16 << 20
)

// init turns the process into the checker, so that each program with this package can run one.
func init() {
	if len(os.Args) != 2 || os.Args[0] != checkerName {
		return
	}

	debug.SetMaxStack(checkerStack)

	err := readDatabase(os.Args[1])
	if err == nil {
		os.Exit(0)
	}

	fmt.Fprintln(os.Stderr, err)

	errno, system := errors.AsType[syscall.Errno](err)
	if system && errno != syscall.EIO || errors.Is(err, bolterrors.ErrTimeout) {
		os.Exit(exitUnreadable)
	}

	os.Exit(exitDamaged)
}

// readDatabase visits each page of a database. It may crash.
func readDatabase(file string) error {
	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true, PreLoadFreelist: true, Timeout: time.Second})
	if err != nil {
		return err
	}
	defer db.Close()

	return db.View(func(tx *bbolt.Tx) error {
		if err := <-tx.Check(); err != nil {
			panic(err) // the check still uses tx, so it can't be closed
		}
		return nil
	})
}

// checkDatabase returns an error if etcd could not open the file. It matches ErrDamaged if the content is at fault.
//
// etcd opens its database in a goroutine of its own, and panics there at any error. bbolt's check can crash too, so it
// runs in another process.
func checkDatabase(file string) error {
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	info, err := f.Stat()
	f.Close()
	if err != nil || info.Size() == 0 { // etcd treats an empty file as a missing one
		return err
	}

	return runChecker(file)
}

func runChecker(file string) error {
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()

	var complaint bytes.Buffer
	checker := exec.CommandContext(ctx, "/proc/self/exe", file)
	checker.Args[0] = checkerName
	checker.Stderr = &complaint
	checker.Env = []string{"GOTRACEBACK=none"}

	err := checker.Run()
	if err == nil {
		return nil
	}

	reason, _, _ := strings.Cut(strings.TrimPrefix(complaint.String(), "panic: "), "\n")
	if checker.ProcessState.ExitCode() == exitDamaged {
		return fmt.Errorf("%w: %.120s", ErrDamaged, reason)
	}

	return fmt.Errorf("check %s: %s", file, cmp.Or(reason, err.Error()))
}
