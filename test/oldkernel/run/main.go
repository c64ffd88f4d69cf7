// Run starts a program without the system calls and socket options that Linux 4.18 lacks. It is
// meant for "go test -exec".
package main

import (
	"fmt"
	"os"
	"syscall"

	"github.com/drover-lvs/drover/test/oldkernel"
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: run PATH [ARG...]")
		os.Exit(2)
	}

	err := oldkernel.Enter()
	if err == nil {
		err = syscall.Exec(os.Args[1], os.Args[1:], os.Environ())
	}

	fmt.Fprintf(os.Stderr, "run %s: %v\n", os.Args[1], err)
	os.Exit(1)
}
