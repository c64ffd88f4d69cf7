package config

import (
	"net"
	"sync"
)

// HostInterfaces returns an Options.HasInterface for this machine. It lists the interfaces once, at its first call, so
// each Load needs a new one. If they can't be listed, it reports none as missing.
func HostInterfaces() func(name string) bool {
	list := sync.OnceValues(func() (map[string]bool, error) {
		all, err := net.Interfaces()
		names := make(map[string]bool, len(all))
		for _, i := range all {
			names[i.Name] = true
		}
		return names, err
	})

	return func(name string) bool {
		names, err := list()
		return err != nil || names[name]
	}
}
