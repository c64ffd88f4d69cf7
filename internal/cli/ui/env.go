// Package ui holds a command's environment, and prints for people and for scripts: colours, paragraphs, tables,
// progress and JSON.
package ui

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// An Env holds the standard streams and environment variables of a command, so that tests can replace them.
type Env struct {
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer

	Getenv func(string) string

	// LookupEnv is for a command that treats an empty variable differently from a missing variable.
	LookupEnv func(string) (string, bool)

	// MayDropRoot is true if the command has the process to itself. Only then may the command give up root, or start
	// again in another network namespace.
	MayDropRoot bool
}

// SystemEnv returns the environment of this process.
func SystemEnv() *Env {
	return &Env{
		Stdin:     os.Stdin,
		Stdout:    os.Stdout,
		Stderr:    os.Stderr,
		Getenv:    os.Getenv,
		LookupEnv: os.LookupEnv,
	}
}

// CanRedraw reports whether w is a terminal that understands escape codes.
func (env *Env) CanRedraw(w io.Writer) bool {
	return IsTerminal(w) && env.Getenv("TERM") != "dumb"
}

// IsTerminal reports whether a stream of an Env is a terminal.
func IsTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	if !ok {
		return false
	}

	_, err := unix.IoctlGetTermios(int(file.Fd()), unix.TCGETS)
	return err == nil
}
