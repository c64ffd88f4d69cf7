// Describe writes the openapi.json of the director and of the console from their routes and their Go types. Run it with
// "go generate ./internal/director/api".
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/drover-lvs/drover/internal/console"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/net/control"
)

const module = "github.com/drover-lvs/drover"

type api struct {
	file, title, about string
	routes             func() []control.Route
}

var apis = []api{
	{"internal/director/api/openapi.json", "Drover's director", about, director.Routes},
	{"internal/console/openapi.json", "Drover's console", aboutConsole, console.Routes},
}

func main() {
	if err := writeAll(); err != nil {
		fmt.Fprintln(os.Stderr, "describe:", err)
		os.Exit(1)
	}
}

func writeAll() error {
	if err := os.Chdir("../../.."); err != nil { // go generate runs in internal/director/api
		return err
	}

	for _, a := range apis {
		if err := write(a); err != nil {
			return err
		}
	}

	return nil
}

func write(a api) error {
	s := newSchemas()
	if err := s.reflector.AddGoComments(module, "internal"); err != nil {
		return err
	}

	text, err := describe(s, a)
	if err != nil {
		return err
	}

	return os.WriteFile(a.file, text, 0o644)
}

func describe(s *schemas, a api) ([]byte, error) {
	d, err := document(s, a)
	if err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(d, "", "  ")
	return append(text, '\n'), err
}
