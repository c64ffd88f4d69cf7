package offer

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/discovery/agents"
)

type settings struct{ names, leftOut []string }

// Kind describes the part. The block "offer" in drover.conf configures it.
func Kind() daemon.Kind {
	open := func() (*cluster.Session, error) { return cluster.OpenAtHome(cluster.Folder(os.Getenv)) }
	return daemon.NewKind("offer", "add this server to the pools of its cluster's directors", keywords,
		func() settings { return settings{} }, (*settings).check, func(h daemon.Host) daemon.Part[settings] {
			return newPart(h, open)
		})
}

var keywords = keyword.Table[settings]{
	{
		Name:    "name",
		Values:  "NAME...",
		Help:    "the names of the discover blocks, in the directors' keepalived.conf, that get this server; may be repeated",
		Repeats: true,
		Read:    (*settings).readNames,
	},
}

const expectedName = "expected a name of letters, digits, dots, dashes and underscores"

// readNames only warns of a wrong name, because an error would keep the other names from being offered.
func (s *settings) readNames(l *keyword.Line) error {
	names, err := l.Texts()
	for _, name := range names {
		if config.ValidName(name) {
			s.names = append(s.names, name)
		} else {
			l.Warn("%q is left out: %s", name, expectedName)
			s.leftOut = append(s.leftOut, name)
		}
	}

	return err
}

func (s *settings) check() error {
	slices.Sort(s.names)
	s.names = slices.Compact(s.names)
	if len(s.names) == 0 {
		return errors.New("expected a name in it, such as: name web")
	} else if len(s.names) > agents.MaxNames {
		return fmt.Errorf("expected at most %d names", agents.MaxNames)
	}

	return nil
}
