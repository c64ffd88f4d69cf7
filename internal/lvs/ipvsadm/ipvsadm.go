// Package ipvsadm implements the ipvsadm command over any table of virtual services. Its option
// grammar, messages, exit statuses and listings match ipvsadm 1.31, byte for byte. It also implements
// the scripts ipvsadm-save and ipvsadm-restore.
//
// A command line is parsed into a request (parse.go), which is carried out on a Table (execute.go). An error found
// before the table is used is a refusal. Exit statuses: 0 done, 1 a listing failed, 2 refused by ipvsadm itself, 255
// refused by the table or by the option parser.
package ipvsadm

import (
	"bufio"
	"io"
	"path"
)

// Env holds everything outside the package that a command uses.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Open           func(Mode) (Table, error) // opens the table; not called for a refused command
	Hosts          Hosts
	Ports          Ports
}

// Run acts as ipvsadm-save or ipvsadm-restore if that is the base of name, and as ipvsadm otherwise. Messages use the
// whole name, as ipvsadm uses argv[0]. It returns the exit status.
func Run(env Env, name string, args []string) int {
	out := bufio.NewWriter(env.Stdout)
	s := &session{env: env, name: name, out: out}
	status := s.runProgram(path.Base(name), args)
	if err := s.close(); err != nil && status == 0 {
		s.printError("close table: " + err.Error())
		status = statusRefused
	}

	if err := out.Flush(); err != nil && status == 0 {
		s.printError("write: " + err.Error())
		status = statusListing
	}

	return status
}

func (s *session) runProgram(program string, args []string) int {
	switch program {
	case "ipvsadm-save":
		return s.saveScript(args)
	case "ipvsadm-restore":
		return s.restoreScript()
	}

	return s.ipvsadm(args).status
}
