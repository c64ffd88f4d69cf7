package privsep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// A Helper is a child that keeps root for a parent that drops it. S is the type of its settings,
// which are all that it may trust.
type Helper[S any] struct {
	Name  string // for ps; at most 15 bytes
	SetUp func(S, Handlers)
}

// Start starts a helper, which ends with this process. It shares our environment, folder, standard streams and
// inherited descriptors, so a path such as /dev/fd/3 means the same to both.
func (h Helper[S]) Start(settings S) (*Process, error) {
	inherited, err := copyInherited()
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", h.Name, err)
	}
	defer closeAll(inherited)

	return start(context.Background(), h.Name, &settings, func(cmd *exec.Cmd) {
		cmd.Stdin = os.Stdin
		cmd.Stdout = os.Stdout
		cmd.ExtraFiles = inherited
	})
}

func (h Helper[S]) name() string { return h.Name }

func (h Helper[S]) setUp(body []byte) (Handlers, error) {
	var settings S
	if err := decode(body, &settings); err != nil {
		return nil, err
	}

	handlers := Handlers{}
	h.SetUp(settings, handlers)
	return handlers, nil
}
