// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/httpapi"
)

// TestManualListsEachPathCodeAndLimit verifies that docs/reference/http.md lists exactly the existing paths, codes and limits.
func TestManualListsEachPathCodeAndLimit(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/http.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(text)
	chapter := func(title string) string {
		_, after, found := strings.Cut(page, "\n"+title+"\n")
		if !found {
			t.Fatalf("no chapter %q", title)
		}
		return strings.Split(after, "\n#")[0]
	}
	api, err := httpapi.New(httpapi.Config{Store: memory.New()})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	var there, reported []string
	for _, p := range api.Patterns() {
		method, path, _ := strings.Cut(strings.TrimSuffix(p, "{$}"), " ")
		switch {
		case strings.HasPrefix(path, "/api/") || path == "/metrics" || path == "/route":
			there = append(there, p)
		case method == "GET":
			there = append(there, path)
		}
	}
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(chapter("## Health checks")+chapter("### Patroni's status paths")+chapter("## The API"), -1) {
		for _, m := range regexp.MustCompile("`((?:[A-Z]+ )?/[^`]*)`").FindAllStringSubmatch(row[1], -1) {
			reported = append(reported, m[1])
		}
	}
	slices.Sort(there)
	slices.Sort(reported)
	if !slices.Equal(there, reported) {
		t.Errorf("docs/reference/http.md has the paths\n%q, the handler\n%q", reported, there)
	}
	codes := httpapi.Codes()
	for _, c := range codes {
		if row := fmt.Sprintf("\n| %d | `%s` |", httpapi.StatusOf(c), c); !strings.Contains(page, row) {
			t.Errorf("docs/reference/http.md does not have the row %s", row)
		}
	}
	if rows := regexp.MustCompile(`(?m)^\| \d{3} \|`).FindAllString(page, -1); len(rows) != len(codes) {
		t.Errorf("docs/reference/http.md has %d codes, there are %d", len(rows), len(codes))
	}
	limits := chapter("## Limits")
	for _, l := range httpapi.LimitTexts() {
		if !strings.Contains(limits, l) {
			t.Errorf("docs/reference/http.md does not have the limit %q", l)
		}
	}
}
