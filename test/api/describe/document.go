package main

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

type object = map[string]any

const about = `JSON over HTTP on the Unix socket that "drover api socket" prints.

x-role is the lowest role that may call an operation: read, operate, administer or root. The header Drover-Reason ` +
	`says why you change something. A delegate names its user in Drover-User, Drover-From and Drover-Role.

Later versions add fields to the answers: ignore those that you don't know.`

const aboutConsole = `The console's own routes, over HTTPS. It passes /v1/ and /metrics on to the director.

A login sets a session cookie. Every request but a GET needs "Content-Type: application/json". x-role is the lowest role ` +
	`that may call an operation.`

// document is the whole description (OpenAPI 3.1, Section 4.8.1).
func document(s *schemas, a api) (object, error) {
	refused := object{
		"description": "The request was refused.",
		"content":     content("application/json", s.of(reflect.TypeFor[control.Error]())),
	}

	paths := map[string]object{}
	names := map[string]bool{}
	for _, r := range a.routes() {
		if r.Op.Name == "" || r.Op.Summary == "" || r.Op.Role == 0 || names[r.Op.Name] {
			return nil, fmt.Errorf("%s: expected a control.Op with a summary, a role and a name of its own", r.Pattern)
		}

		names[r.Op.Name] = true

		method, path, _ := strings.Cut(r.Pattern, " ")
		if paths[path] == nil {
			paths[path] = object{}
		}

		paths[path][strings.ToLower(method)] = operation(s, method, &r)
	}

	return object{
		"openapi":    "3.1.0",
		"info":       object{"title": a.title, "version": "1", "description": a.about},
		"paths":      paths,
		"components": object{"schemas": s.named, "responses": object{"Refusal": refused}},
	}, nil
}

func operation(s *schemas, method string, r *control.Route) object {
	answer := s.of(r.Out)
	if r.Media == control.JobMedia {
		answer = object{"type": "object", "description": "One line. The last one has the result or the error.", "properties": object{
			"progress": s.of(reflect.TypeFor[progress.Report]()),
			"result":   answer,
			"error":    object{"type": "string"},
		}}
	}

	o := object{
		"operationId": r.Op.Name,
		"summary":     r.Op.Summary,
		"x-role":      r.Role(),
		"x-audited":   r.Change,
		"responses": object{
			"200":     object{"description": "Done.", "content": content(r.Media, answer)},
			"default": object{"$ref": "#/components/responses/Refusal"},
		},
	}

	switch {
	case r.In == reflect.TypeFor[control.None]():
	case control.HasBody(method):
		o["requestBody"] = object{"required": true, "content": content("application/json", s.of(r.In))}
	default:
		o["parameters"] = parameters(s, r.In)
	}

	return o
}

func parameters(s *schemas, query reflect.Type) []object {
	list := []object{}
	properties := s.properties(query)
	for _, f := range control.Fields(query) {
		schema := properties[f.Name].(object)
		p := object{"name": f.Name, "in": "query", "required": f.Required, "schema": schema}
		if text, ok := schema["description"]; ok {
			p["description"] = text
			delete(schema, "description")
		}

		list = append(list, p)
	}

	return list
}

func content(media string, schema object) object { return object{media: object{"schema": schema}} }
