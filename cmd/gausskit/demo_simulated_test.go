// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSimulatedDemoShowsAFailoverAndServesThePage(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	r, w := io.Pipe()
	done := make(chan error, 1)
	go func() {
		defer w.Close()
		cmd := (&demoCommand{program: &program{out: w}}).command()
		cmd.SetArgs([]string{"--simulated"})
		done <- cmd.ExecuteContext(ctx)
	}()
	defer func() {
		r.Close()
		interrupt()
		if err := <-done; err != nil {
			t.Errorf("the demo failed: %v", err)
		}
	}()
	text := ""
	for lines := bufio.NewScanner(r); !strings.Contains(text, "Ctrl-C") && lines.Scan(); {
		text += lines.Text() + "\n"
	}
	want := regexp.MustCompile(`(?s)SIMULATED.*apt install.*killing the server of (m\d).*failover: (m\d) .* all 10 rows.*rejoined.*(http://\S+)`)
	found := want.FindStringSubmatch(text)
	if found == nil || found[1] == found[2] {
		t.Fatalf("the demo printed the following, want a failover that matches %s:\n%s", want, text)
	}
	checkFrontPage(t, text)
	for path, want := range map[string]string{"": "<html", "history": found[2]} {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, found[3]+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", "text/html")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("GET /%s = %.300s, %v, want it to contain %q", path, body, err, want)
		}
	}
}

// checkFrontPage compares the events that the demo has printed with those in the README, except for their times and members.
func checkFrontPage(t *testing.T, printed string) {
	t.Helper()
	page, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	events := func(text string) (all []string) {
		for _, m := range regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d\.\d  (.*)$`).FindAllStringSubmatch(text, -1) {
			all = append(all, regexp.MustCompile(`m\d`).ReplaceAllString(m[1], "mN"))
		}
		return all
	}
	if got, want := events(printed), events(string(page)); !slices.Equal(got, want) {
		t.Errorf("the demo printed the events %q, want those of the README: %q", got, want)
	}
}
