package datapath

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/datapath/attach"
)

// Users name the interface of an access or mark rule, but the programs compare indexes. While an interface is missing,
// its rules keep the index that the roster has for it. When it is back, they get its new one before it gets its hook.

// ruleIndex returns the index that a rule has for an interface.
func (f folder) ruleIndex(name string) (uint32, error) {
	if link, err := InterfaceByName(name); err == nil {
		return uint32(link.Index), nil
	}

	if index := attach.RosterIndexes(f.Folder)[name]; index != 0 {
		return uint32(index), nil
	}

	return 0, fmt.Errorf("interface %q does not exist here", name)
}

// ruleInterface is the inverse of ruleIndex. An interface that is gone for good has its index for a name.
func (f folder) ruleInterface(index uint32) string {
	if link, err := net.InterfaceByIndex(int(index)); err == nil {
		return link.Name
	}

	for name, known := range attach.RosterIndexes(f.Folder) {
		if known == int(index) {
			return name
		}
	}

	return fmt.Sprint(index)
}

// moveRules gives the rules in force their interfaces' new indexes. The caller holds the writers' lock.
func (f folder) moveRules(moves map[uint32]uint32) error {
	if len(moves) == 0 {
		return nil
	}

	v, err := f.openToRead()
	if err != nil {
		return err
	}
	t := &Table{view: v}

	move := func(index *uint32) {
		if next, moved := moves[*index]; moved {
			atomic.StoreUint32(index, next)
		}
	}
	err = errors.Join(t.eachAccessInterface(move), t.eachMarkInterface(move))
	t.invalidateLanes()
	return errors.Join(err, v.close())
}

func (t *Table) eachAccessInterface(visit func(index *uint32)) error {
	rows, err := mapArray[directorAccessRule](t.maps.AccessRules)
	if err != nil {
		return err
	}

	half, count := t.accessList()
	for i := range count {
		visit(&rows.at(half*maxAccessRules + 1 + i).Ifindex)
	}
	return rows.close()
}

func (t *Table) eachMarkInterface(visit func(index *uint32)) error {
	rows, err := mapArray[directorMarkRule](t.maps.MarkRules)
	if err != nil {
		return err
	}

	first, count := t.markList()
	for i := range count {
		visit(&rows.at(first + i).Ifindex)
	}
	return rows.close()
}
