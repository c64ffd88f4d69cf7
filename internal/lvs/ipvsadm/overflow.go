package ipvsadm

import (
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ipvsadm-restore skips the lines that don't fit into a full data path, so that one large service
// does not keep the others from being restored. It prints the first few skipped lines, and gives up
// on input that is far too large.
const (
	overflowShown = 10
	overflowLimit = 10_000
)

// overflows reports whether a line of a restore failed because the data path has no room for more
// services or servers. After the first such line, "service not defined" counts too, because that
// service may have been skipped.
func (s *session) overflows(err error) bool {
	restoring := s.line > 0
	serviceSkipped := s.overflow > 0 && errors.Is(err, lvs.ErrServiceNotDefined)
	return restoring && (errors.Is(err, lvs.ErrMemory) || serviceSkipped)
}

// skip counts a line of a restore that did not fit into the data path, and prints err for the first
// few such lines. It ends the restore once overflowLimit lines were skipped.
func (s *session) skip(err error) outcome {
	s.overflow++
	if s.overflow <= overflowShown {
		s.printError(err.Error())
	}
	if s.overflow == overflowLimit {
		s.printError("Too many rules: the rest of the input is not read")
	}

	return outcome{statusTable, s.overflow == overflowLimit}
}

// reportOverflow prints how many lines of a restore did not fit into the data path, if any. It adds
// the limits on services and servers, which ipvsadm's own error message does not name.
func (s *session) reportOverflow() {
	if s.overflow > 0 {
		s.printError(fmt.Sprintf("No room for %d of the rules: %s", s.overflow, limits()))
	}
}

// explainLimit names the limits after a single command has found no room for its service or server.
func (s *session) explainLimit(c command, err error) {
	singleCommand := s.line == 0
	adds := c == addService || c == addServer
	if singleCommand && adds && errors.Is(err, lvs.ErrMemory) {
		s.printError("No room: " + limits())
	}
}

func limits() string {
	return fmt.Sprintf("the limits are %d services, %d servers in one, and %d in all",
		lvs.MaxServices, lvs.MaxServers, lvs.MaxTotalServers)
}
