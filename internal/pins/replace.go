package pins

import (
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
)

// ReplaceProgram puts another program in the place of that of every pinned link, without a gap: of
// all, or on an error of none. It needs the lock. After each it calls did.
func (f Folder) ReplaceProgram(program *ebpf.Program, did func(string)) (err error) {
	existing, err := f.Attachments()
	if err != nil {
		return err
	}
	var done []Attachment
	defer func() {
		if err != nil {
			for _, a := range done {
				err = errors.Join(err, restoreProgram(a))
			}
		}
	}()
	for _, a := range existing {
		if a.Index == 0 {
			continue
		}
		// Open the old one by its id before it goes: nothing else may be holding it.
		old, err := ebpf.NewProgramFromID(ebpf.ProgramID(a.program))
		if err != nil {
			return fmt.Errorf("open the program on %s: %w", a.Name, err)
		}
		defer old.Close()
		if err := UpdateLink(a.pin, program); err != nil {
			return fmt.Errorf("replace the program on %s: %w", a.Name, err)
		}
		done = append(done, a)
		did("link " + a.Name)
	}
	return nil
}

// restoreProgram gives an attachment the program back that it had when it was read.
func restoreProgram(a Attachment) error {
	old, err := ebpf.NewProgramFromID(ebpf.ProgramID(a.program))
	if err != nil {
		return fmt.Errorf("restore the program on %s: %w", a.Name, err)
	}
	defer old.Close()
	if err := UpdateLink(a.pin, old); err != nil {
		return fmt.Errorf("restore the program on %s: %w", a.Name, err)
	}
	return nil
}

func UpdateLink(pin string, program *ebpf.Program) error {
	l, err := link.LoadPinnedLink(pin, nil)
	if err != nil {
		return err
	}
	defer l.Close()
	return l.Update(program)
}
