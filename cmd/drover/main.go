// Command drover is a Linux Virtual Server cluster in one program: the director and its BPF data path, ipvsadm, the
// agent for real servers, the web console, and a lab to try them in.
package main

import (
	"os"

	"github.com/drover-lvs/drover/internal/cli"
)

func main() {
	os.Exit(cli.Main())
}
