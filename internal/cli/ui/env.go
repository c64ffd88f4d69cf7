// Package ui holds a command's environment, and prints for people and for scripts: colours, paragraphs, tables,
// progress and JSON.
package ui

import (
	"io"
	"os"
)

// Env holds the standard streams and environment variables of a command, so that tests can replace them.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	LookupEnv      func(string) (string, bool) // where an empty variable differs from none
	MayDropRoot    bool                        // the command has the process to itself
}

func SystemEnv() *Env {
	return &Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, LookupEnv: os.LookupEnv}
}
