package lvs

import "errors"

// The errors of IPVS operations. They have the texts that ipvsadm prints.
var (
	ErrServiceExists      = errors.New("Service already exists")                                                      //nolint:staticcheck // ipvsadm's text
	ErrNoService          = errors.New("No such service")                                                             //nolint:staticcheck // ipvsadm's text
	ErrServiceNotDefined  = errors.New("Service not defined")                                                         //nolint:staticcheck // ipvsadm's text
	ErrDestinationExists  = errors.New("Destination already exists")                                                  //nolint:staticcheck // ipvsadm's text
	ErrNoDestination      = errors.New("No such destination")                                                         //nolint:staticcheck // ipvsadm's text
	ErrNoScheduler        = errors.New("Scheduler or persistence engine not found")                                   //nolint:staticcheck // ipvsadm's text
	ErrRange              = errors.New("Numerical result out of range")                                               //nolint:staticcheck // ipvsadm's text
	ErrMemory             = errors.New("Memory allocation problem")                                                   //nolint:staticcheck // ipvsadm's text
	ErrNoDaemon           = errors.New("No daemon is running")                                                        //nolint:staticcheck // ipvsadm's text
	ErrNoDevice           = errors.New("No such device")                                                              //nolint:staticcheck // ipvsadm's text
	ErrUnreachable        = errors.New("Network is unreachable")                                                      //nolint:staticcheck // ipvsadm's text
	ErrPermission         = errors.New("Permission denied (you must be root)")                                        //nolint:staticcheck // ipvsadm's text
	ErrInvalidDestination = errors.New("Invalid operation.  Possibly wrong module version, address not unicast, ...") //nolint:staticcheck // ipvsadm's text
)

// ErrNeedsBPF matches the errors with which ip_vs refuses what only the BPF data path can do.
var ErrNeedsBPF = errors.New("needs BPF")

// An UnsupportedError reports a feature that ip_vs has and Drover's data path does not have yet. ipvsadm exits with
// status 2 on it.
type UnsupportedError struct {
	What string // "the tunnel forwarding method (-i)"
}

// Error returns one line that names the feature that the data path does not support.
func (e *UnsupportedError) Error() string {
	return "Drover's data path does not support " + e.What + " yet"
}
