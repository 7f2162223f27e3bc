// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Names of query parameters.
const (
	paramDryRun = "dryRun"
	paramReason = "reason"
)

// checkQuery rejects a query that has anything but the allowed parameters, once each. A
// request that changes something must not run with part of it ignored.
func checkQuery(r *http.Request, allowed ...string) error {
	advice := "remove the query: this request has no parameters"
	if len(allowed) > 0 {
		advice = "use only these parameters, once each: " + strings.Join(allowed, ", ")
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return problem(CodeInvalid, advice, "cannot parse the query: %v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch values := query[name]; {
		case !slices.Contains(allowed, name):
			return problem(CodeInvalid, advice, "unknown query parameter %.60q", name)
		case len(values) > 1:
			return problem(CodeInvalid, advice, "query parameter %s is given %d times", name, len(values))
		case name == paramDryRun && values[0] != "true" && values[0] != "false":
			return problem(CodeInvalid, "use dryRun=true or dryRun=false", "invalid value %.60q for dryRun", values[0])
		}
	}
	return nil
}

func isDryRun(r *http.Request) bool { return r.URL.Query().Get(paramDryRun) == "true" }

// checkNames rejects valid JSON in which an object has a name twice. The decoder would use
// the last value, and matches names in any letter case.
func checkNames(body []byte) error { return checkValue(json.NewDecoder(bytes.NewReader(body)), 0) }

func checkValue(dec *json.Decoder, depth int) error {
	token, err := dec.Token()
	if _, nested := token.(json.Delim); err != nil || !nested {
		return err
	}
	if depth == maxDocument {
		return errors.New("it is nested too deeply")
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
