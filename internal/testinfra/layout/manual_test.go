// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package layout

import (
	"bytes"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// The limits that keep the manual easy to survey.
const (
	maxPageWords   = 2200 // except in references
	maxCellWords   = 40
	maxReadmeBytes = 5000
)

// manual holds the Markdown files in docs, by their path in the repository.
type manual struct {
	pages     map[string][]byte
	redirects map[string][]byte // one-line files at the former paths of pages
	sources   map[string][]byte // all other files of the repository
}

func loadManual(t *testing.T) manual {
	t.Helper()
	files, texts, err := Load("../../..")
	if err != nil {
		t.Fatal(err)
	}
	m := manual{map[string][]byte{}, map[string][]byte{}, map[string][]byte{}}
	for _, f := range files {
		m.sources[f.Path] = f.Src
	}
	for _, text := range texts {
		switch {
		case !strings.HasPrefix(text.Path, "docs/") || path.Ext(text.Path) != ".md":
			m.sources[text.Path] = text.Src
		case bytes.HasPrefix(text.Src, []byte("This page has moved to ")):
			m.redirects[text.Path] = text.Src
		default:
			m.pages[text.Path] = text.Src
		}
	}
	return m
}

// linked returns the paths of the files that a Markdown file links to.
func linked(name string, src []byte) map[string]bool {
	out := map[string]bool{}
	for _, m := range link.FindAllSubmatch(src, -1) {
		out[path.Join(path.Dir(name), string(m[1]))] = true
	}
	return out
}

func TestManualStaysSmallAndIndexed(t *testing.T) {
	const index = "docs/README.md"
	m := loadManual(t)
	if size := len(m.sources["README.md"]); size == 0 || size > maxReadmeBytes {
		t.Errorf("README.md has %d bytes, want 1 to %d", size, maxReadmeBytes)
	}
	listed := linked(index, m.pages[index])
	for name, src := range m.pages {
		isReference := path.Dir(name) == "docs/reference" || name == "docs/troubleshoot/alarms.md"
		if words := len(bytes.Fields(src)); words > maxPageWords && !isReference {
			t.Errorf("%s has %d words, want at most %d: give each task or topic its own page", name, words, maxPageWords)
		}
		if name != index && !listed[name] {
			t.Errorf("%s does not link to %s, want every page in the index", index, name)
		}
	}
}

func TestManualTablesHoldShortFacts(t *testing.T) {
	row := regexp.MustCompile(`(?m)^ *\|.*`)
	for name, src := range loadManual(t).pages {
		for _, line := range row.FindAllString(string(src), -1) {
			for cell := range strings.SplitSeq(line, "|") {
				if words := len(strings.Fields(cell)); words > maxCellWords {
					t.Errorf("%s has a cell of %d words, want at most %d: move it out of the table:%s", name, words, maxCellWords, cell)
				}
			}
		}
	}
}

// TestLinksOfReleasesWork checks that each link that a release prints leads to its heading, or to a
// redirect with that anchor, and that no other redirects exist. [References] checks their targets.
func TestLinksOfReleasesWork(t *testing.T) {
	list, err := os.ReadFile("testdata/printed-links.txt")
	if err != nil {
		t.Fatal(err)
	}
	m := loadManual(t)
	printed := map[string]bool{}
	for line := range strings.Lines(string(list)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		name, anchor, _ := strings.Cut("docs/"+strings.TrimSpace(line), "#")
		printed[name] = true
		if m.pages[name] == nil && m.redirects[name] == nil {
			t.Errorf("%s does not exist, want a page or a redirect, because a release links to it", name)
			continue
		}
		redirected := bytes.Contains(m.redirects[name], []byte(`<a id="`+anchor+`"></a>`))
		if anchor != "" && !redirected && !headingsOf(m.pages[name])[anchor] {
			t.Errorf("%s has no anchor %q, want one, because a release links to it", name, anchor)
		}
	}
	for name, src := range m.redirects {
		if !printed[name] {
			t.Errorf("%s is a redirect that no release links to, want it deleted", name)
		}
		if lines := bytes.Count(src, []byte("\n")); lines != 1 {
			t.Errorf("the redirect %s has %d lines, want 1: write in the page that it links to", name, lines)
		}
	}
}

// TestLinksLeadToCurrentPages checks that nothing refers to a redirect, and that the references in
// messages, unit files and sample files name existing pages and headings.
func TestLinksLeadToCurrentPages(t *testing.T) {
	m := loadManual(t)
	invented := regexp.MustCompile(`^internal/testinfra/layout/.*_test\.go$`) // these tests name pages that do not exist
	for _, group := range []map[string][]byte{m.sources, m.pages} {
		for name, src := range group {
			if invented.MatchString(name) {
				continue
			}
			for _, found := range page.FindAllSubmatch(src, -1) {
				target, anchor := m.pages[string(found[1])], string(found[2])
				if target == nil || (anchor != "" && !headingsOf(target)[anchor]) {
					t.Errorf("%s refers to %s, want a current page and heading (see docs/README.md)", name, found[0])
				}
			}
			for target := range linked(name, src) {
				if m.redirects[target] != nil {
					t.Errorf("%s links to the redirect %s, want the page that it leads to", name, target)
				}
			}
		}
	}
}
