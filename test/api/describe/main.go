// Describe writes internal/api/openapi.json from the director's routes and their Go types. Run it with
// "go generate ./internal/api".
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/drover-lvs/drover/internal/directord"
)

const (
	module = "github.com/drover-lvs/drover"
	file   = "internal/api/openapi.json"
)

func main() {
	if err := write(); err != nil {
		log.Fatal(err)
	}
}

func write() error {
	if err := os.Chdir("../.."); err != nil { // go generate runs in internal/api
		return err
	}
	s := newSchemas()
	if err := s.reflector.AddGoComments(module, "internal"); err != nil {
		return err
	}
	text, err := describe(s)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

func describe(s *schemas) ([]byte, error) {
	d, err := document(s, directord.Routes())
	if err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(d, "", "  ")
	return append(text, '\n'), err
}
