package main

import (
	"io"
	"os"
)

// environment holds the standard streams and environment variables of a command, so that tests can replace them.
type environment struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	getenv         func(string) string
	lookupEnv      func(string) (string, bool) // where an empty variable differs from none
	mayDropRoot    bool                        // the command has the process to itself
}

func systemEnv() *environment {
	return &environment{stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, getenv: os.Getenv, lookupEnv: os.LookupEnv}
}
