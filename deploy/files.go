// Package packaging embeds what install.sh and the package need besides the program, for "drover deploy".
package packaging

import "embed"

//go:generate go run ../test/licenses

// Files has the files by their paths in this folder.
//
//go:embed install.sh examples licenses/copyright licenses/*.txt logrotate monitoring scripts systemd sysusers
var Files embed.FS
