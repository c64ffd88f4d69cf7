package ipvsadm

// command is the operation that an ipvsadm command line selects, such as -A or -L.
type command int

const (
	noCommand command = iota
	addService
	editService
	deleteService
	flush
	list
	addServer
	deleteServer
	editServer
	setTimeouts
	startDaemon
	stopDaemon
	restore
	save
	zero
	help
	version
	addLocal
	deleteLocal
	listLocal
)

// commandNames maps each command to its name in error messages.
var commandNames = map[command]string{
	addService:    "add-service",
	editService:   "edit-service",
	deleteService: "delete-service",
	flush:         "flush",
	list:          "list",
	addServer:     "add-server",
	deleteServer:  "delete-server",
	editServer:    "edit-server",
	setTimeouts:   "set",
	startDaemon:   "start-daemon",
	stopDaemon:    "stop-daemon",
	restore:       "restore",
	save:          "save",
	zero:          "zero",
	addLocal:      "add-laddr",
	deleteLocal:   "del-laddr",
	listLocal:     "get-laddr",
}

func (c command) String() string { return commandNames[c] }

// mode returns the access to the virtual server table that the command needs: Read, Change or Add.
func (c command) mode() Mode {
	switch c {
	case list, save, listLocal:
		return Read
	case addService, setTimeouts:
		return Add
	}

	return Change
}
