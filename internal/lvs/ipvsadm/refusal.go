package ipvsadm

import "fmt"

const (
	statusDone    = 0
	statusListing = 1   // a listing that cannot be made
	statusRefused = 2   // refused by ipvsadm itself
	statusTable   = 255 // refused by the table or by the option parser
)

// A refusal is an error that rejects a command line, with its exit status.
type refusal struct {
	status   int
	text     string
	nonFatal bool // a restore continues with its next line, as after an error from the table
}

func (r *refusal) Error() string { return r.text }

// refuse returns an error that rejects a command line with exit status 2, as ipvsadm does. Such an
// error ends a restore.
func refuse(format string, args ...any) error {
	return &refusal{status: statusRefused, text: fmt.Sprintf(format, args...)}
}

// tryHelp returns the refusal for a command line that does not begin with a command.
func tryHelp(program string) error {
	text := fmt.Sprintf("Try `%s -h' or '%s --help' for more information.", program, program)
	return &refusal{status: statusTable, text: text}
}
