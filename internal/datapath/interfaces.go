package datapath

import (
	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Expect records that these interfaces should have these hooks, and attaches none. Reconcile tries that, and until it
// succeeds, status reports them.
func Expect(hooks map[string]pins.Hook) error {
	return withFolder(func(f folder) error {
		unlock, err := f.lockLoaded()
		if err != nil {
			return err
		}
		defer unlock()

		return attach.Expect(f.Folder, hooks)
	})
}

// GainingXDP names the interfaces that are at TC for lack of XDP, although their drivers have it.
// They move when they are next attached. Versions 0.2.0 and 0.3.0 left every card like that on
// Linux 6.3 and later.
func GainingXDP() (names []string, err error) {
	err = withFolder(func(f folder) error {
		devices, attached, err := attach.ReadHooks(f.Folder)
		names = attached.GainingXDP(devices)
		return err
	})
	return names, err
}

// DamagedCardNotes returns the path of the loaded data path's notes about cards if they are damaged, or else "".
func DamagedCardNotes() (path string) {
	_ = withFolder(func(f folder) error { // the caller's own work meets any other error
		if attach.HasDamagedNotes(f.Folder) {
			path = f.CardsPath()
		}
		return nil
	})

	return path
}

// ResetsAtLoad names the interfaces whose links a first Load may reset. It changes nothing.
func ResetsAtLoad(o Options) ([]string, error) { return attach.ResetsAtLoad(o.request()) }

// ResetsAtUnload names the interfaces whose links Unload may reset. It changes nothing.
func ResetsAtUnload() (names []string, err error) {
	err = withFolder(func(f folder) (err error) {
		names, err = attach.ResetsAtUnload(f.Folder)
		return err
	})
	return names, err
}
