package config

import (
	"cmp"
	"slices"
)

// KeyFiles returns the files from which a director reads the key for connection sync and the
// password of its own database account. For a password in the configuration, that is the
// configuration's file. The result is never nil.
func (c *Config) KeyFiles() []string {
	files := []string{}
	add := func(file string) {
		if file != "" && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}

	for _, file := range c.Drover.KeyFiles {
		add(file)
	}

	for i := range c.VirtualServers {
		for _, r := range c.VirtualServers[i].RealServers {
			for _, check := range r.Checks {
				if d := check.Dialog; d != nil && d.User == roleLogin {
					add(cmp.Or(d.PasswordFile, r.At.File))
				}
			}
		}
	}

	return files
}
