package realservercmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// SavedLine returns the command that sets this real server up again, or "" if the machine is not a real
// server.
func SavedLine() (string, error) {
	record, err := realserver.DefaultRecord()
	if err != nil {
		return "", err
	}

	if _, err := os.Stat(record); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}

	cfg, err := realserver.SavedConfig(record)
	if errors.Is(err, realserver.ErrNoSavedConfig) {
		return "", fmt.Errorf(`%w, as an older version has set it up: type its "drover realserver up" again, and then this`, err)
	}
	if err != nil {
		return "", err
	}

	return realserverLine(cfg), nil
}

// realserverLine returns the command that results in cfg. Only the names of interfaces can need quotes.
func realserverLine(cfg realserver.Config) string {
	words := realserverWords(cfg)
	for at := 1; at < len(words); at++ {
		if words[at-1] == "--interface" {
			words[at] = shell.Quote(words[at])
		}
	}

	return "realserver up " + strings.Join(words, " ")
}

// realserverWords returns the flags of `drover realserver up` that result in cfg.
func realserverWords(cfg realserver.Config) []string {
	var words []string
	for _, vip := range cfg.VIPs {
		words = append(words, "--vip", vip.String())
	}

	if cfg.Tunnel != "" && cfg.Tunnel != realserver.None {
		words = append(words, "--tunnel", string(cfg.Tunnel))
	}
	if cfg.Hook != "" {
		words = append(words, "--hook="+string(cfg.Hook))
	}

	for _, port := range cfg.Ports {
		words = append(words, "--tunnel-port", fmt.Sprint(port))
	}

	for _, port := range cfg.QuietPorts {
		words = append(words, "--quiet-port", fmt.Sprint(port))
	}

	for _, source := range cfg.Sources {
		words = append(words, "--source", source.String())
	}

	for _, name := range cfg.Interfaces {
		words = append(words, "--interface", rules.InterfaceValue(name))
	}

	switch {
	case cfg.ClampMSS && cfg.MSS > 0:
		words = append(words, fmt.Sprintf("--clamp-mss=%d", cfg.MSS))
	case cfg.ClampMSS:
		words = append(words, "--clamp-mss")
	}

	return words
}

// LineAtBoot returns the command that `drover restore --boot` runs for a saved line "realserver up".
func LineAtBoot(line []string) []string {
	if isRealServer() {
		return withoutHook(line) // an upgrade comes here too, and must reset no link
	}
	return line
}

// isRealServer reports whether `drover realserver up` has run since the boot.
func isRealServer() bool {
	record, err := realserver.DefaultRecord()
	if err == nil {
		_, err = realserver.SavedConfig(record)
	}
	return err == nil
}

// withoutHook returns a saved command without the flag --hook, as realserverWords writes it.
func withoutHook(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(word string) bool { return strings.HasPrefix(word, "--hook=") })
}
