package ipvsadm

import (
	"bufio"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A session is one run of the program: one command, or the lines of a restore. It opens the table
// when the first command needs it.
type session struct {
	env           Env
	name          string
	out           *bufio.Writer
	table         Table // nil while not open
	mode          Mode  // what table was opened for
	restoring     bool
	script        bool // ipvsadm-restore, which allows comments
	line          int  // of a restore, counted from 1; 0 outside of its lines
	overflow      int  // lines of a restore that did not fit
	messages      int  // errors in the lines of a restore that it went on after
	inTransaction bool // commands form one transaction until finish
	// unsupported records that a line of a restore used a feature that the data path lacks, so that later lines don't
	// hide it in the exit status.
	unsupported bool
}

// An outcome is the exit status of one command. If final is set, a restore stops after that command.
type outcome struct {
	status int
	final  bool
}

// ipvsadm parses and runs one ipvsadm command line, given without the program's name. An empty one lists the services.
func (s *session) ipvsadm(words []string) outcome {
	r := request{command: list}
	if len(words) > 0 {
		var err error
		if r, err = parse(s.name, words, s.env.Hosts, s.env.Ports); err != nil {
			return s.failed(err)
		}
	}

	switch r.command {
	case help:
		s.printUsage()
		return outcome{statusDone, true}
	case version:
		s.print("%s\n", versionLine)
		return outcome{statusDone, true}
	case restore:
		return s.restore()
	}

	if err := s.open(r.command.mode()); err != nil {
		return s.failed(err)
	}

	if r.command.mode() == Read {
		return s.read(&r)
	}

	err := s.execute(&r)
	defer s.explainLimit(r.command, err)

	return s.failed(err)
}

// read runs a listing command, -L, -S or -G. If a restore's transaction is open, read commits it
// first, and begins a new one afterwards.
func (s *session) read(r *request) outcome {
	if !s.inTransaction {
		return s.failed(s.execute(r))
	}

	if err := s.table.Commit(); err != nil {
		return s.failed(err)
	}

	last := s.failed(s.execute(r))
	if err := s.table.Begin(); err != nil {
		return s.failed(err)
	}

	return last
}

// finish commits the open transaction. It returns last, the outcome of the last command, unless the commit fails.
func (s *session) finish(last outcome) outcome {
	s.inTransaction = false
	if s.table == nil {
		return last
	}

	if err := s.table.Commit(); err != nil {
		return s.failed(err)
	}

	return last
}

// open opens the virtual server table with the given access mode, unless it is already open with enough access.
func (s *session) open(mode Mode) error {
	if s.isOpenFor(mode) {
		return nil
	}

	if err := s.close(); err != nil {
		return &refusal{status: statusRefused, text: "close table: " + err.Error()}
	}

	table, err := s.env.Open(mode)
	if unsupported := new(lvs.UnsupportedError); errors.As(err, &unsupported) {
		return err
	}
	if err != nil {
		return &refusal{status: statusRefused, text: "Can't initialize ipvs: " + err.Error()}
	}

	s.table = table
	s.mode = mode

	if s.inTransaction {
		return table.Begin()
	}

	return nil
}

// isOpenFor reports whether the table is open with enough access for mode.
func (s *session) isOpenFor(mode Mode) bool {
	if s.table == nil {
		return false
	}
	return s.mode >= mode || s.mode == Change && s.table.Writable()
}

func (s *session) close() error {
	if s.table == nil {
		return nil
	}
	table := s.table
	s.table = nil
	return table.Close()
}

// mostMessages is how many errors a restore prints, apart from the one that ends it.
const mostMessages = 1000

// failed prints err, if it is not nil, and returns the matching outcome.
func (s *session) failed(err error) outcome {
	if err == nil {
		return outcome{status: statusDone}
	}
	if s.overflows(err) {
		return s.skip(err)
	}

	var r *refusal
	var unsupported *lvs.UnsupportedError

	counted := s.line > 0 && (!errors.As(err, &r) || r.nonFatal)
	if counted {
		s.messages++
	}
	if !counted || s.messages <= mostMessages {
		s.printError(err.Error())
	}

	switch {
	case errors.As(err, &r):
		return outcome{r.status, !r.nonFatal}
	case errors.As(err, &unsupported), errors.Is(err, lvs.ErrNeedsBPF):
		s.unsupported = true
		return outcome{status: statusRefused}
	}

	return outcome{status: statusTable}
}

// printError flushes stdout and prints a line on stderr. In a restore it adds the number of the input line.
func (s *session) printError(text string) {
	if s.line > 0 {
		text += fmt.Sprintf(" (line %d)", s.line)
	}
	s.out.Flush() //nolint:errcheck // bufio keeps the error, and Run reports it
	fmt.Fprintln(s.env.Stderr, input.ClipLines(text))
}

func (s *session) print(format string, args ...any) { fmt.Fprintf(s.out, format, args...) }

// execute carries out a parsed ipvsadm command. The virtual server table must be open.
func (s *session) execute(r *request) error {
	switch r.command {
	case list, save, listLocal:
		return s.list(r)
	case startDaemon:
		return s.table.StartDaemon(r.daemon)
	case stopDaemon:
		return s.table.StopDaemon(r.daemon.Role)
	}

	return change(s.table, r)
}

// change carries out a request that changes services, servers, counters or timeouts.
func change(t Store, r *request) error {
	key := r.service.ServiceKey
	switch r.command {
	case addService:
		return t.AddService(r.service)
	case editService:
		return editKeepingLocal(t, r.service)
	case addLocal, deleteLocal:
		return changeLocal(t, r)
	case deleteService:
		return t.DeleteService(key)
	case addServer:
		return t.AddDestination(key, r.destination)
	case editServer:
		return t.EditDestination(key, r.destination)
	case deleteServer:
		return t.DeleteDestination(key, r.destination.Addr)
	case flush:
		return t.Flush()
	case zero:
		if r.options.has(optService) {
			return t.Zero(&key)
		}
		return t.Zero(nil)
	case setTimeouts:
		return t.SetTimeouts(r.timeouts)
	}

	return fmt.Errorf("command %d is not carried out here", r.command)
}
