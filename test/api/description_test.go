package api_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/drover-lvs/drover/test/must"
)

type object = map[string]any

// A description is openapi.json, as far as the tests read it.
type description struct {
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }

	operations map[string]*operation // by name
	validator  *jsonschema.Compiler
}

type operation struct {
	Name       string `json:"operationId"`
	Role       string `json:"x-role"`
	Audited    bool   `json:"x-audited"`
	Parameters []struct {
		Name     string
		Required bool
		Schema   *schema
	}
	RequestBody *struct {
		Content map[string]struct{ Schema *schema }
	}
	method, path string
}

type schema struct {
	Ref            string `json:"$ref"`
	Type           any    // a name, or a name and "null"
	Format         string
	Enum, Examples []any
	Required       []string
	Properties     map[string]*schema
	Items          *schema
}

func readDescription(t *testing.T, text string) *description {
	t.Helper()

	d := &description{operations: map[string]*operation{}, validator: jsonschema.NewCompiler()}
	must.NoError(t, json.Unmarshal([]byte(text), d))

	for at, methods := range d.Paths {
		for method, o := range methods {
			o.method = method
			o.path = at
			d.operations[o.Name] = o
		}
	}

	whole, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	must.NoError(t, err)

	for _, s := range whole.(object)["components"].(object)["schemas"].(object) {
		if s := s.(object); s["properties"] != nil {
			s["additionalProperties"] = false // clients must allow new fields, but we describe all of ours
		}
	}

	d.validator.AssertFormat()
	must.NoError(t, d.validator.AddResource("urn:drover", whole))
	return d
}

// all lists the operations in a fixed order: those that make something first, those that delete it last.
func (d *description) all() []*operation {
	return slices.SortedFunc(maps.Values(d.operations), func(a, b *operation) int {
		return cmp.Or(strings.Compare(b.method, a.method), strings.Compare(a.Name, b.Name))
	})
}

// validate holds an answer against its schema.
func (d *description) validate(o *operation, status int, media, body string) error {
	escape := strings.NewReplacer("/", "~1").Replace
	at := path.Join("paths", escape(o.path), o.method, "responses/200")
	if status != 200 {
		at = "components/responses/Refusal"
	}

	s, err := d.validator.Compile("urn:drover#/" + path.Join(at, "content", escape(media), "schema"))
	if err != nil {
		return err
	}

	values := []string{body}
	switch media {
	case "text/plain":
		return s.Validate(body)
	case "application/x-ndjson":
		values = slices.Collect(strings.Lines(body))
	case "text/event-stream":
		_, values[0], _ = strings.Cut(body, "data:")
	}

	for _, text := range values {
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		if err == nil {
			err = s.Validate(value)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// request is the schema of an operation's body, or of its query as an object.
func (o *operation) request() *schema {
	if o.RequestBody != nil {
		return o.RequestBody.Content["application/json"].Schema
	}

	s := &schema{Type: "object", Properties: map[string]*schema{}}
	for _, p := range o.Parameters {
		if p.Name == "wait" { // it would hold the test up for 30 s
			continue
		}

		s.Properties[p.Name] = p.Schema
		if p.Required {
			s.Required = append(s.Required, p.Name)
		}
	}

	return s
}
