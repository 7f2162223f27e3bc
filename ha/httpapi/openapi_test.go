// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/route"
)

var update = flag.Bool("update", false, "rewrite the schemas in openapi.json")

const description = "openapi.json"

func readDescription(t *testing.T) object {
	t.Helper()
	text, err := os.ReadFile(description)
	if err != nil {
		t.Fatal(err)
	}
	var doc object
	if err := json.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

func asJSON(t *testing.T, v any) []byte {
	t.Helper()
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	if err := enc.Encode(v); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestDescriptionHasAllTypes verifies that the schemas match the types that the handlers send and
// receive, including their comments.
func TestDescriptionHasAllTypes(t *testing.T) {
	s := schemas{t: t, all: object{}, of: map[string]reflect.Type{}, comments: readComments(t, ".", "..", "../dcs", "../wal", "../route", "../../sdr")}
	for _, root := range []reflect.Type{
		reflect.TypeFor[httpapi.HealthAnswer](), reflect.TypeFor[httpapi.Error](), reflect.TypeFor[httpapi.Status](), reflect.TypeFor[httpapi.Overview](), reflect.TypeFor[httpapi.Sites](),
		reflect.TypeFor[httpapi.SettingsAnswer](), reflect.TypeFor[httpapi.OrderRequest](), reflect.TypeFor[httpapi.OrderResult](),
		reflect.TypeFor[httpapi.Activity](), reflect.TypeFor[httpapi.PageInfo](),
		reflect.TypeFor[ha.LocalStatus](), reflect.TypeFor[ha.TermEntry](), reflect.TypeFor[ha.Order](), reflect.TypeFor[ha.Plan](),
		reflect.TypeFor[ha.PledgeRequest](), reflect.TypeFor[ha.PledgeAnswer](), reflect.TypeFor[route.Report](),
	} {
		s.schema(root)
	}
	doc := readDescription(t)
	components := doc["components"].(object)
	if *update {
		components["schemas"] = s.all
		if err := os.WriteFile(description, asJSON(t, doc), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	has := components["schemas"].(object)
	for name, want := range s.all {
		if !bytes.Equal(asJSON(t, has[name]), asJSON(t, want)) {
			t.Errorf("%s: the schema of %s is not that of its type; go test ./ha/httpapi -run %s -update rewrites it", description, name, t.Name())
		}
	}
	for name := range has {
		if s.all[name] == nil {
			t.Errorf("%s: no answer has a %s", description, name)
		}
	}
}

// TestDescriptionHasAllPaths verifies that the description lists exactly the registered paths.
func TestDescriptionHasAllPaths(t *testing.T) {
	api, err := httpapi.New(httpapi.Config{Store: memory.New()})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	var there, reported []string
	for _, p := range api.Patterns() {
		if p != "/" { // "/" is the catch-all route, which returns an error
			there = append(there, strings.TrimSuffix(p, "{$}"))
		}
	}
	for path, methods := range readDescription(t)["paths"].(object) {
		for method := range methods.(object) {
			reported = append(reported, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(there)
	slices.Sort(reported)
	for _, p := range there {
		if !slices.Contains(reported, p) {
			t.Errorf("%s does not have %s", description, p)
		}
	}
	for _, p := range reported {
		if !slices.Contains(there, p) {
			t.Errorf("%s describes %s, which has no handler", description, p)
		}
	}
}

// TestResponsesMatchTheDescription calls the endpoints of a member and validates each response
// against its schema.
func TestResponsesMatchTheDescription(t *testing.T) {
	doc := readDescription(t)
	inLab(t, 3, nil, func(l *lab) {
		primary := l.status().Primary
		asked := 0
		for path, methods := range doc["paths"].(object) {
			for method, op := range methods.(object) {
				method = strings.ToUpper(method)
				url, body, token := strings.ReplaceAll(path, "{cluster}", "orders"), "", operatorToken
				switch {
				case method == http.MethodOptions, strings.HasSuffix(path, "/events"), strings.HasSuffix(path, "{id}"), path == "/metrics":
					continue // skip responses that have no body, never end, need a request ID or are not JSON
				case strings.HasSuffix(path, "/pledge"):
					body, token = `{"cluster": "orders"}`, memberToken
				case strings.HasSuffix(path, "/plans"):
					body = `{"kind": "switchover"}`
				case strings.HasSuffix(path, "/orders"):
					body = `{"kind": "pause", "reason": "test"}`
				case strings.HasSuffix(path, "/acceptances"):
					body = `{"code": "disk-low", "reason": "test"}`
				case method == http.MethodPatch:
					body = `{"maxLag": "1 MiB"}`
				}
				var got any
				status := l.ask(primary, token, method, url, body, &got)
				response, described := op.(object)["responses"].(object)[strconv.Itoa(status)].(object)
				if !described {
					l.Errorf("%s %s: status %d is not described: %v", method, url, status, got)
					continue
				}
				schema := response["content"].(object)["application/json"].(object)["schema"].(object)
				for _, wrong := range unlike(doc, schema, got, "") {
					l.Errorf("response to %s %s differs from the OpenAPI description: %s", method, url, wrong)
				}
				asked++
			}
		}
		if asked < 25 {
			l.Errorf("%d requests; want at least 25", asked)
		}
	})
}

// unlike lists the places where a JSON value violates a schema.
func unlike(doc, schema object, v any, at string) []string {
	if ref, ok := schema["$ref"].(string); ok {
		name := strings.TrimPrefix(ref, "#/components/schemas/")
		return unlike(doc, doc["components"].(object)["schemas"].(object)[name].(object), v, at)
	}
	if options, ok := schema["oneOf"].([]any); ok {
		var wrong []string
		for _, o := range options {
			if wrong = unlike(doc, o.(object), v, at); len(wrong) == 0 {
				return nil
			}
		}
		return wrong
	}
	kind := "null"
	switch v.(type) {
	case bool:
		kind = "boolean"
	case float64:
		if kind = "integer"; schema["type"] == "number" {
			kind = "number"
		}
	case string:
		kind = "string"
	case []any:
		kind = "array"
	case object:
		kind = "object"
	}
	kinds, several := schema["type"].([]any)
	if !several {
		kinds = []any{schema["type"]}
	}
	if !slices.Contains(kinds, any(kind)) {
		return []string{at + ": is " + kind + ", described as " + asText(schema["type"])}
	}
	if words, ok := schema["enum"].([]any); ok && !slices.Contains(words, v) {
		return []string{at + ": " + asText(v) + " is none of " + asText(words)}
	}
	var wrong []string
	if all, ok := v.([]any); ok {
		for _, x := range all {
			wrong = append(wrong, unlike(doc, schema["items"].(object), x, at+"[]")...)
		}
	}
	fields, ok := v.(object)
	properties, closed := schema["properties"].(object)
	if !ok || !closed {
		return wrong
	}
	for name, x := range fields {
		if p, ok := properties[name].(object); ok {
			wrong = append(wrong, unlike(doc, p, x, at+"."+name)...)
		} else {
			wrong = append(wrong, at+"."+name+": is not described")
		}
	}
	required, _ := schema["required"].([]any)
	for _, name := range required {
		if _, ok := fields[name.(string)]; !ok {
			wrong = append(wrong, at+"."+name.(string)+": is missing")
		}
	}
	return wrong
}

func asText(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
