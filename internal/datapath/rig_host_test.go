package datapath

import "github.com/drover-lvs/drover/internal/sys/sysctl"

// writeSettings sets sysctls, by their names.
func writeSettings(settings map[string]string) error {
	for name, value := range settings {
		if err := sysctl.Set(name, value); err != nil {
			return err
		}
	}
	return nil
}
