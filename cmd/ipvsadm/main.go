// Command ipvsadm is ipvsadm, ipvsadm-save and ipvsadm-restore on Drover's data path. drover
// answers to these names too, but starts more slowly, because it initializes the libraries of all
// its parts.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/admin"
)

func main() {
	c := admin.Ipvsadm{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, FindDrover: findDrover}
	os.Exit(c.Run(os.Args[0], os.Args[1:]))
}

// findDrover returns the drover that was installed or built with this program, or else the one in PATH.
func findDrover() (string, error) {
	own, err := os.Executable()
	if err != nil {
		return "", err
	}

	folder := filepath.Dir(own)
	if prefix, installed := strings.CutSuffix(folder, "/lib/drover"); installed { // by deploy/install.sh
		folder = prefix + "/sbin"
	}

	for _, name := range []string{filepath.Join(folder, "drover"), "drover"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}

	return "", fmt.Errorf("the program drover is neither in %s nor in PATH", folder)
}
