// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// ParamDryRun is the query parameter that asks for a plan instead of a change.
const ParamDryRun = "dryRun"

// Limits of a request body.
const (
	MaxBody  = 64 << 10 // bytes
	MaxDepth = 32       // nesting depth of JSON
)

const bodyAdvice = "compare the body with the documentation of this path"

// CheckQuery rejects a query that has an unknown or repeated parameter. A request that changes
// something must not run if any of its parameters would be ignored.
func CheckQuery(r *http.Request, allowed ...string) error {
	advice := "remove the query: this request has no parameters"
	if len(allowed) > 0 {
		advice = "use only these parameters, once each: " + strings.Join(allowed, ", ")
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return Errorf(CodeInvalid, advice, "cannot parse the query: %v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch values := query[name]; {
		case !slices.Contains(allowed, name):
			return Errorf(CodeInvalid, advice, "unknown query parameter %.60q", name)
		case len(values) > 1:
			return Errorf(CodeInvalid, advice, "query parameter %s is given %d times", name, len(values))
		case name == ParamDryRun && values[0] != "true" && values[0] != "false":
			return Errorf(CodeInvalid, "use dryRun=true or dryRun=false", "invalid value %.60q for dryRun", values[0])
		}
	}
	return nil
}

// IsDryRun reports whether the request asks only for a plan.
func IsDryRun(r *http.Request) bool { return r.URL.Query().Get(ParamDryRun) == "true" }

// checkNames rejects JSON objects with duplicate keys, because the decoder would silently use the
// last value. Like the decoder, it compares keys case-insensitively.
func checkNames(body []byte) error { return checkValue(json.NewDecoder(bytes.NewReader(body)), 0) }

func checkValue(dec *json.Decoder, depth int) error {
	token, err := dec.Token()
	if _, nested := token.(json.Delim); err != nil || !nested {
		return err
	}
	if depth == MaxDepth {
		return errors.New("the JSON is nested too deeply")
	}
	for seen := map[string]bool{}; dec.More(); {
		if token == json.Delim('{') {
			key, err := dec.Token()
			if err != nil {
				return err
			}
			name, _ := key.(string)
			if seen[strings.ToLower(name)] {
				return errors.New("field " + name + " is given twice")
			}
			seen[strings.ToLower(name)] = true
		}
		if err := checkValue(dec, depth+1); err != nil {
			return err
		}
	}
	_, err = dec.Token()
	return err
}

// ReadBody reads one JSON value, and rejects unknown fields.
func ReadBody(w http.ResponseWriter, r *http.Request, into any) error {
	return ReadJSON(w, r, into, true)
}

// ReadJSON reads one JSON value. Unless strict is set, it ignores unknown fields.
func ReadJSON(w http.ResponseWriter, r *http.Request, into any, strict bool) error {
	body, err := ReadBytes(w, r)
	if err != nil {
		return err
	}
	return DecodeJSON(body, into, strict)
}

// ReadBytes reads the raw request body. The Content-Type must be JSON.
func ReadBytes(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	if !isJSON(r) {
		return nil, Errorf(CodeMediaType, "send Content-Type: application/json", "the Content-Type is not application/json")
	}
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Now().Add(BodyTimeout)) // not every server supports deadlines
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBody))
	_ = rc.SetReadDeadline(time.Time{})
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, Errorf(CodeTooLarge, "send a smaller body", "the body is longer than %d bytes", MaxBody)
	}
	if err != nil {
		return nil, Errorf(CodeInvalid, "send the body again", "cannot read the body: %v", err)
	}
	return body, nil
}

// DecodeJSON decodes exactly one JSON value, and rejects duplicate fields.
func DecodeJSON(body []byte, into any, strict bool) error {
	dec := json.NewDecoder(strings.NewReader(string(body)))
	if strict {
		dec.DisallowUnknownFields()
	}
	if err := dec.Decode(into); err != nil {
		return Errorf(CodeInvalid, bodyAdvice, "invalid body: %v", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return Errorf(CodeInvalid, "send one JSON object", "unexpected data after the JSON object in the body")
	}
	if err := checkNames(body); err != nil {
		return Errorf(CodeInvalid, bodyAdvice, "invalid body: %.200v", err)
	}
	return nil
}

// isJSON reports whether the request's Content-Type is JSON. A cross-site HTML form cannot send
// that type.
func isJSON(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && (kind == "application/json" || kind == "application/merge-patch+json")
}
