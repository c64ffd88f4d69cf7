// Package exit lets a command choose the program's exit status.
package exit

import "fmt"

// An Error makes the program exit with Status. The program first prints Err, unless Err is nil.
// An Error makes the program exit with Status. The program first prints Err, unless Err is nil.
type Error struct {
	Status int
	Err    error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit status %d", e.Status)
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }
